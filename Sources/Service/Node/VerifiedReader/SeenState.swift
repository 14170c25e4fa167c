package import ByteCoding
package import Hypercore

/// The newest signed state that this user has read under a key. Without it, any node could pass off an old one as the present.
package struct SeenState: Equatable {
  /// Nil as long as the view was read under the key that the user has named.
  package var core: Manifest?
  var view: Fixed32
  package var length: UInt64
}

extension SeenState: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(view)
    writer.uint(length)
    if let core { writer.value(core) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (view, length) = (try reader.fixed32(), try reader.uint())
    core = reader.remaining > 0 ? try reader.value(Manifest.self) : nil
  }
}

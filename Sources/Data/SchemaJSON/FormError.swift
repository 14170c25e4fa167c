/// Why a JSON value is not a valid request.
package struct FormError: Error, Equatable, CustomStringConvertible {
  private var path = ""
  private let text: String

  package init(_ text: String) { self.text = text }

  /// The same error, with the path extended by the member or element that contains the value.
  package func inside(_ name: String) -> FormError {
    var error = self
    error.path = path.isEmpty ? name : path.hasPrefix("[") ? name + path : name + "." + path
    return error
  }

  package var description: String { path.isEmpty ? text : "\(path): \(text)" }
}

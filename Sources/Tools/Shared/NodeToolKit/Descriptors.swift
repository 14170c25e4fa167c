import Glibc
package import ToolKit
import Transport

package enum Descriptors {
  /// Opens descriptors 0, 1 and 2 if they are closed, so that no other file gets these numbers. Raises the limit of
  /// open files, as far as the system allows, if it is too low for the connections.
  ///
  /// - Returns: the limit.
  /// - Throws: when the limit is too low even for a node without connections.
  @discardableResult
  package static func prepare(connections: Int, withStore: Bool) throws(ToolError) -> Int {
    for descriptor in 0...2 as ClosedRange<Int32> where fcntl(descriptor, F_GETFD) < 0 {
      _ = open("/dev/null", O_RDWR)
    }
    var limit = rlimit()
    // A hole in a random NAT takes 256 sockets for a moment.
    let wanted = rlim_t(connections + 512)
    if getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0, limit.rlim_cur < wanted {
      limit.rlim_cur = min(wanted, limit.rlim_max)
      _ = setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }
    do { try OpenFiles.check(withStore ? 20 : 10) } catch {
      throw ToolError(.localIO, "\(error)", hint: OpenFiles.hint)
    }
    return Int(clamping: limit.rlim_cur)
  }

  package static func drain(_ descriptor: Int32) {
    withUnsafeTemporaryAllocation(byteCount: 64, alignment: 1) { buffer in
      while read(descriptor, buffer.baseAddress, buffer.count) > 0 {}
    }
  }
}

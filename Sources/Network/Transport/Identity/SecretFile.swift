package import Glibc

/// Who may have access to a file with secrets: its owner, and a group through which the system hands it to this process.
package enum SecretFile {
  /// The bits of a file's mode that open it to anybody else.
  package static func exposure(_ file: stat) -> mode_t {
    let bits = file.st_mode & 0o077
    guard bits & 0o070 != 0, isMember(of: file.st_gid) else { return bits }
    // Kubernetes opens all files of a pod to such a group, at each start.
    if isNameless(file.st_gid) { return bits & 0o007 }
    return file.st_uid == 0 && geteuid() != 0 ? bits & 0o027 : bits
  }

  private static func isMember(of id: gid_t) -> Bool {
    var groups = [gid_t](repeating: getegid(), count: Int(max(0, getgroups(0, nil))) + 1)
    getgroups(Int32(groups.count - 1), &groups)
    return groups.contains(id)
  }

  private static func isNameless(_ id: gid_t) -> Bool {
    var (entry, text) = (group(), [CChar](repeating: 0, count: 1 << 16))
    var found: UnsafeMutablePointer<group>?
    // Any other error, as from a directory service that is down, leaves the question open.
    return text.withUnsafeMutableBufferPointer { text in
      guard let start = text.baseAddress, [0, ENOENT].contains(getgrgid_r(id, &entry, start, text.count, &found))
      else { return false }
      // Podman names such a group after its number.
      return found == nil || String(cString: entry.gr_name) == "\(id)"
    }
  }
}

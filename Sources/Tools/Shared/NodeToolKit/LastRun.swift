/// The addresses and protections with which a node last served, so that a restart can tell which ones it lacks.
package struct LastRun {
  private let path: String

  private static let addresses: Set = ["--listen", "--http", "--advertise"]
  private static let consequences = [
    "--allow-write": "that permission to write has ended", "--admin": "that permission has ended",
    "--rights": "those permissions have ended", "--http-tokens": "those tokens are not asked for",
    "--http-read": "HTTP may not ask readers for a token", "--write-log": "the audit log has ended",
    "--backup": "this node makes no backups", "--backup-secrets": "backups lack the node's secret keys",
    "--drives": "this node keeps no replicas of models",
  ]
  private static let ofWriters = ["--allow-write", "--admin", "--rights", "--open-write"]

  package init(directory: String) { path = directory + "/node.last-run" }

  /// Errors are ignored, since a node must also start on a full disk.
  package func record(_ options: OptionList) {
    let kept = options.absolute.filter { option in
      Self.addresses.contains(option.name) ? option.value != "none" : Self.consequences[option.name] != nil
    }
    .filter { $0.name != "--http-read" || $0.value == "token" }
    guard (try? OptionList(file: path)) != kept else { return }
    try? kept.write(to: path, comment: "The addresses and protections of the node's last run. Edits have no effect.")
  }

  /// A sentence for each option of the last run that `options` lacks.
  ///
  /// - Parameter known: names whose change the user has been told of.
  package func losses(in options: OptionList, except known: [String] = []) -> [String] {
    guard let last = try? OptionList(file: path) else { return [] }
    let present = options.absolute
    return last.names.filter { !known.contains($0) }.compactMap { name in
      guard var consequence = Self.consequences[name] else {
        let lost = last[name].filter { !present.options.contains($0) }
        return lost.options.isEmpty ? nil : "the last run had \(lost.text): others may not find this node"
      }
      guard present[name].options.isEmpty else { return nil }
      if Self.ofWriters.contains(name), !Self.ofWriters.contains(where: present.names.contains) {
        consequence = "unless the database has grants, every user of this machine may now write"
      }
      return "the last run had \(last[name].text): \(consequence)"
    }
  }
}

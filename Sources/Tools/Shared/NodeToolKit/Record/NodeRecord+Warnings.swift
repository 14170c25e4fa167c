package import RegistryNode
import ToolKit

extension NodeRecord {
  /// A sentence for each address and protection of the last run that a new run lacks.
  ///
  /// - Parameter known: the names of options whose change the user has been told of.
  package func warnings(forRunWith given: OptionList, _ privacy: Privacy, except known: [String] = []) -> [String] {
    // Wrong settings and unreadable files are reported by the node itself, and by its status.
    guard let present = try? given.absolute.addingSettings(of: nil, { try Settings().value($0) }) else { return [] }
    let namesWriters =
      present.has("--open-write") || Protection.allCases.contains { $0.namesWriters && present.has($0.rawValue) }
    if mark == Self.restoredMark {
      let lacking = (namesWriters ? [] : ["--rights"]) + ["--write-log", "--backup"].filter { !present.has($0) }
      let text =
        "the restored backup did not include the node's options: if the old node ran with "
        + "\(lacking.joined(separator: " or ")), give those options again"
      return lacking.isEmpty ? [] : [text]
    }
    guard let last = try? lastRun(), let expected = try? protections() else { return [] }
    return last.names.filter { !known.contains($0) }.compactMap { name in
      guard let protection = Protection(rawValue: name) else {
        let lost = last[name].filter { $0.isOwnAddress && !present.options.contains($0) }
        return lost.options.isEmpty
          ? nil : "the node last ran with \(lost.text), but now does not, so other nodes may not find it"
      }
      guard expected.has(name), protection.isMissing(in: present, privacy) else { return nil }
      return "the last run had \(last[name].text), but this run does not: \(protection.consequence)"
    }
  }

  /// The warning for a run that ignores the saved options; nil if the run has them all anyway.
  package func warningOfUnusedOptions(forRunWith given: OptionList) -> String? {
    let saved: OptionList?
    do { saved = try self.saved() } catch {
      return "the store has saved options that cannot be read, and this run does not use them: \(error.message)"
    }
    let present = given.absolute
    guard saved?.names.contains(where: { saved?[$0] != present[$0] }) == true else { return nil }
    return "this run ignores the options saved in the store; pass --saved to use them, or list them "
      + "with `registry-admin options --store \(SafeText.word(directory))`"
  }
}

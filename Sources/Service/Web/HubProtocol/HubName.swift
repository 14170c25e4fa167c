/// The names that the clients take.
///
/// They know a model or a data set by its *id*. The entry of a model has that name, and that of a data set is
/// `OWNER/datasets/NAME`.
package enum HubName {
  /// Whether a text can be an owner, or the name after it.
  package static func isPart(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    return (1...96).contains(bytes.count) && bytes.allSatisfy { $0 < 128 }
      && text.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
      && ![bytes[0], bytes[bytes.count - 1]].contains { "-.".utf8.contains($0) }
      && !zip(bytes, bytes.dropFirst()).contains { $0 == $1 && "-.".utf8.contains($0) } && !text.hasSuffix(".git")
  }

  /// No new model has this owner, so it stands for the missing one of a data set.
  private static let dataSets = "datasets"
  /// The public hub begins other addresses so.
  private static let takenOwners = HubRoute.reserved.union([dataSets, "spaces", "buckets"])

  private static func parts(_ name: String) -> [String] {
    name.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
  }

  package static func name(of id: String, isDataSet: Bool) -> String {
    guard isDataSet, case let parts = parts(id) else { return id }
    return parts.count == 1
      ? "\(dataSets)/\(dataSets)/\(id)" : ([parts[0], dataSets] + parts[1...]).joined(separator: "/")
  }

  package static func isDataSet(_ name: String) -> Bool {
    name.split(separator: "/").dropFirst().dropLast() == [dataSets[...]]
  }

  package static func id(of name: String) -> String {
    guard isDataSet(name), case let parts = parts(name) else { return name }
    return parts[0] == dataSets ? parts[2] : "\(parts[0])/\(parts[2])"
  }

  package static func owner(of name: String) -> String? { parts(id(of: name)).dropLast().first }
  package static func noun(for name: String) -> String { isDataSet(name) ? "data set" : "model" }
  /// Where a hub has its files, and where it answers questions about it.
  package static func path(of name: String) -> String { (isDataSet(name) ? "\(dataSets)/" : "") + id(of: name) }
  package static func apiPath(of name: String) -> String {
    "api/\(isDataSet(name) ? dataSets : "models")/\(id(of: name))"
  }

  package static func isValid(_ name: String) -> Bool {
    let parts = parts(id(of: name))
    return parts.count <= 2 && parts.allSatisfy(isPart) && !HubRoute.reserved.contains(parts[0])
      && self.name(of: id(of: name), isDataSet: isDataSet(name)) == name
  }

  package static func check(new name: String) throws(HubError) {
    guard !isValid(name) || owner(of: name).map(takenOwners.contains) != false else { return }
    throw .bad(
      "the name of a \(noun(for: name)) must be OWNER/NAME. Each part must have 1 to 96 characters: letters "
        + "and digits, optionally separated by a single '-', '_' or '.'. These owners are reserved: "
        + takenOwners.sorted().joined(separator: ", "))
  }

  /// - Parameter type: that of a request's body.
  package static func name(of id: String, type: String?) throws(HubError) -> String {
    guard [nil, "model", "dataset"].contains(type) else { throw .bad("this server supports only models and data sets") }
    guard !isDataSet(id) else {
      throw .bad(
        "\(id) is not a valid id; to refer to this data set, use the id "
          + "\(self.id(of: id)) and the repository type \"dataset\"")
    }
    return name(of: id, isDataSet: type == "dataset")
  }
}

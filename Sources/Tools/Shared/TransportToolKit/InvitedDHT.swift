package import ToolKit

extension DHTOptions {
  /// The DHT of an invitation, unless the user has chosen one, or none.
  package func or(_ invited: String?) throws(ToolError) -> DHTOptions {
    guard choice == nil, let invited, try Settings().value(.dht) == nil else { return self }
    var options = self
    options.choice = DHTChoice(argument: invited)
    return options
  }
}

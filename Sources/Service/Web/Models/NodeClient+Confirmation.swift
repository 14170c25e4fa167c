import ProtomuxRPC
import Registry
package import RegistryClient

extension NodeClient {
  /// Makes a read with the consistency `current`, so that the node's signed state has all that was signed before.
  ///
  /// - Parameter awaitsWrites: whether that state must also have the writes that the node has stored.
  /// - Returns: false if no majority has confirmed the state in time.
  package func confirmState(awaitsWrites: Bool) throws -> Bool {
    let method = awaitsWrites ? NodeMethod.status : .writeTerms
    var negotiation = Negotiation(CallOptions(.current), method: method.rawValue)
    while true {
      do {
        return try negotiation.marked(call(negotiation.options.method(negotiation.sentMethod))).standing == .final
      } catch let refusal as Refusal {
        guard negotiation.fallBack(after: refusal.error, hasID: false) else { throw refusal }
      }
    }
  }
}

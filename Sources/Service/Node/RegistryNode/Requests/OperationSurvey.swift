import Autobase
import ByteCoding
import Hypercore
import Registry

/// Looks in the logs of a registry for an operation that the workshop's JavaScript nodes lack.
///
/// Such a node may follow without being a member, and crashes on the first unknown operation. So no default may add the first
/// one. The survey errs on the safe side: it reads only the newest entries of each log, and then those that are added.
struct OperationSurvey {
  private static let entryCount: UInt64 = 1_000

  private var hasFound = false
  private var surveyedLengths: [Fixed32: UInt64] = [:]

  mutating func findsNewerOperation(at node: RegistryNode) throws -> Bool {
    if !hasFound { hasFound = try Self.viewShowsOne(at: node) || logsShowOne(at: node) }
    return hasFound
  }

  private static func viewShowsOne(at node: RegistryNode) throws -> Bool {
    try !node.definition().isBuiltIn || node.settings().stamp() != nil || !VersionTable(node.records.bee).isEmpty()
  }

  private mutating func logsShowOne(at node: RegistryNode) throws -> Bool {
    let definition = try node.definition()
    for (key, member) in try node.members() {
      let start = max(surveyedLengths[key] ?? 0, member.length - min(member.length, Self.entryCount))
      for length in stride(from: member.length, to: start, by: -1) {
        guard let message = node.base.storedValue(of: Checkout(key: key, length: length)) else { continue }
        switch try? definition.operation(message) {
        case nil, .addWriter: break
        case .change(let change) where change.kind == .put: break
        default: return true
        }
      }
      surveyedLengths[key] = member.length
    }
    return false
  }
}

extension RegistryService {
  /// Whether callers may give ids to their writes unasked: all members know ids, and no follower can crash on them.
  func allowsIDs() throws -> Bool {
    let once = OnceOperation(WriteID(key: [], method: "", request: []), messages: [])
    return try operationSurvey.findsNewerOperation(at: node)
      && FeatureGate(node, card: card).doubt(about: .once(once)) == nil
  }
}

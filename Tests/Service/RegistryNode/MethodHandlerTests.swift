import Registry
import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

@Suite struct MethodHandlerTests {
  /// Callers and nodes read two tables, in two modules.
  @Test func eachMethodHasAHandlerOfItsKind() {
    let handlers = MethodHandler.common.merging(MethodHandler.registry) { first, _ in first }
    #expect(
      Set(RegistryMethod.all.map(\.name) + [NodeMethod.proveState, .useInvitation, .writeTerms].map(\.rawValue))
        == Set(handlers.keys))
    for method in RegistryMethod.all {
      let writes = if case .write = handlers[method.name] { true } else { false }
      #expect(writes == (method.need != .read), "\(method.name)")
    }
  }
}

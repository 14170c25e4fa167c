import Registry
import Testing

@testable import RegistryNode

@Suite struct MethodHandlerTests {
  /// Callers and nodes read two tables, in two modules.
  @Test func eachMethodHasAHandlerOfItsKind() {
    #expect(Set(RegistryMethod.all.map(\.name)) == Set(MethodHandler.all.keys))
    for method in RegistryMethod.all {
      let writes = if case .write = MethodHandler.all[method.name] { true } else { false }
      #expect(writes == (method.need != .read), "\(method.name)")
    }
  }
}

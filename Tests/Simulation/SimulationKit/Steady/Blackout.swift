import ByteCoding
import JSON
import Registry
import RegistryNode
import TestSupport

/// All nodes of a ``SteadyWorld`` lose their power at the moment at which a caller hears that its write is signed. A bare majority
/// returns, and its first fresh reads must show that write.
struct Blackout {
  let world: World
  let reader: SteadyReader
  let indexerCount: Int

  func run(_ generator: inout SeededGenerator) throws {
    let writer = world.nodes[Int.random(in: 0..<indexerCount, using: &generator)]
    let before = reader.highestSignedValue
    var isSigned = false
    call("increment", (["name": "total"] as JSON).utf8(), at: writer) {
      call(RegistryMethod.waitSigned, [], at: writer) {
        for node in world.nodes { node.stop(isPowerCut: true, losesAllItCan: true) }
        isSigned = true
      }
    }
    try world.wait(seconds: 30, every: 1_000, "the write before the power cut is signed") { isSigned }
    reader.least = before + 1
    let others = world.nodes[..<indexerCount].filter { $0 !== writer }
    let majority = others.shuffled(using: &generator).prefix(indexerCount / 2 + 1)
    for node in majority { try node.start() }
    let count = reader.times.count
    try world.wait(seconds: 60, every: 10_000, "fresh reads are answered after the power cut") {
      if let violation = reader.violation { throw violation }
      for node in majority { reader.read(at: node) }
      return reader.times.count > count + majority.count
    }
    for node in world.nodes { try node.start() }
    try world.wait(seconds: 90, "all nodes agree after the power cut") { try Agreement(world).isReached() }
  }

  private func call(_ method: String, _ value: [UInt8], at node: SimulatedNode, done: @escaping () -> Void) {
    var call = RegistryService.Call(caller: Fixed32(), method: method, value: value)
    call.state = CallState()
    node.post("is asked to \(method)") { [call] in $0.call(call) { if $0 != nil { done() } } }
  }
}

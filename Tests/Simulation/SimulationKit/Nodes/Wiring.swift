/// How a process finds its peers, and how its frames reach them.
protocol Wiring: AnyObject {
  func start()
  /// When the process must take a step even if nothing arrives, on its own clock.
  var nextDeadline: UInt64? { get }
  /// Called when the timer of the process has fired.
  func expire()
  /// Passes on everything that has arrived in this step.
  func deliver() throws
  /// Sends the frames of a step, when the process has finished waiting for its disk.
  func send(_ output: [(connection: SimulatedConnection, frames: [[UInt8]])])
  /// Ends a connection. The process hears of that in a later step.
  func close(_ connection: SimulatedConnection)
  /// Called when the process has ended.
  func stop(isPowerCut: Bool)
}

import ProtomuxRPC
import ToolKit
import Transport

/// What other threads tell a ``CallRunner``. Connections are numbered, so that stale events can be ignored.
enum CallEvent: Sendable {
  case requests([CallRequest], weight: Int)
  /// No more requests follow. The error is the reason why the input ended early.
  case inputEnded(Result<Void, ToolError>)
  case connected(Int, RPCClient, sent: CallWindow.Batch)
  case finished(Int, connection: Int, Result<[UInt8], RPCError>)
  case told(StoredWrites.Question, connection: Int, Result<[UInt8], RPCError>)
  case toldTerms(connection: Int, Result<[UInt8], RPCError>)
  case toldOutcome(Int, connection: Int, Result<[UInt8], RPCError>)
  case disconnected(Int, TransportError)
}

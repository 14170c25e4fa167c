import Pipelines
import ToolKit

/// The requests of a batch that can be read without waiting for more than the first.
struct InputPart {
  private(set) var requests: [CallRequest] = []
  private var weight = 0
  /// How the input has ended; nil when more may follow.
  private(set) var end: Result<Void, ToolError>?

  /// - Parameter keepsGoing: whether to pass invalid requests on as problems, instead of ending the input.
  init(_ input: RequestInput, count: Int, keepsGoing: Bool) {
    do throws(ToolError) {
      while let request = try input.next() {
        if let problem = request.problem, !keepsGoing {
          throw ToolError(
            .usage, "\(problem)",
            hints: ["--keep-going sends the valid requests; --check checks all and sends none"]
              + (problem.isDoubt ? [InputProblem.hintForDoubts] : []))
        }
        weight += request.body.count + 256
        requests.append(request)
        if requests.count >= count || weight >= count << 10 || !input.isReady { return }
      }
      input.tellAccount()
      end = .success(())
    } catch {
      end = .failure(error)
    }
  }

  var hasCall: Bool { requests.contains { $0.problem == nil } }

  var hasProblem: Bool {
    if case .failure = end { return true }
    return requests.contains { $0.problem != nil }
  }

  func post(to mailbox: Mailbox<CallEvent>) {
    if !requests.isEmpty { mailbox.post(.requests(requests, weight: weight), weight: weight) }
    if let end { mailbox.post(.inputEnded(end)) }
  }

  /// Posts the rest of the input from a separate thread, so that waiting for input does not delay answers.
  static func postRest(of input: RequestInput, keepsGoing: Bool, to mailbox: Mailbox<CallEvent>) throws(ToolError) {
    do throws(WorkerThreadError) {
      try WorkerThread.detach {
        var part: InputPart
        repeat {
          part = InputPart(input, count: 64, keepsGoing: keepsGoing)
          part.post(to: mailbox)
        } while part.end == nil
      }
    } catch {
      throw .system("cannot start a thread", error.code)
    }
  }
}

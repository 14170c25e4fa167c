import NodeServer
import ToolKit

extension RPCServe {
  /// Warns of numbers whose unit was probably forgotten.
  ///
  /// `--check` does not call this function: `registry-admin run` and `start` make that check before they start the server,
  /// and would show each warning twice.
  func warnOfMissingUnits(_ reporter: Reporter) {
    let doubts = [
      trashTime?.doubt(asAgeOf: "--trash"),
      http.uploadSize?.doubt(asSpaceOf: "--http-uploads"),
      fetching.size?.doubt(asSpaceOf: "--upstream-keep"),
    ]
    for case let text? in doubts { reporter.warning(text, event: "unit") }
  }
}

import NodeServer
import ToolKit

extension RPCServe {
  /// Warns of numbers whose unit was probably forgotten.
  ///
  /// The check before a start does not call this function, since `registry-admin run` and `start` would show each warning twice.
  func warnOfMissingUnits(_ reporter: Reporter) {
    let doubts = [
      trashTime?.doubt(asAgeOf: "--trash"),
      http.uploadSize?.doubt(asSpaceOf: "--http-uploads"),
      fetching.size?.doubt(asSpaceOf: "--upstream-keep"),
    ]
    for case let text? in doubts { reporter.warning(text, event: "unit") }
  }
}

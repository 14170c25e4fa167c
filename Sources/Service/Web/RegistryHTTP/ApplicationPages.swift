package import HTTP

/// Lets the pages of an application use the database from their own origin (CORS).
///
/// A browser first asks without a token whether a page may send a request, and shows the page only responses that name its
/// origin. No response allows credentials, so the browser's cookies and passwords give a page nothing.
package struct ApplicationPages: Sendable {
  private let access: Access

  package init(_ access: Access) { self.access = access }

  /// The fields of every response to a request, so that an application can also read why it is refused.
  package func fields(for request: HTTPRequest) -> HTTPFields {
    guard !access.applicationOrigins.isEmpty else { return [:] }
    guard let origin = access.applicationOrigin(of: request) else { return ["Vary": "Origin"] }
    return [
      "Vary": "Origin", "Access-Control-Allow-Origin": origin,
      "Access-Control-Expose-Headers":
        "Content-Location, ETag, Expected-Outcome, Link, Location, Preference-Applied, Retry-After",
    ]
  }

  /// The answer to a browser's question, or nil for another request. The answer is the same for all paths, since only
  /// callers with a token may learn the names of collections.
  func preflight(_ request: HTTPRequest) -> HTTPResponse? {
    guard request.method == "OPTIONS", request.fields["Access-Control-Request-Method"] != nil,
      access.applicationOrigin(of: request) != nil
    else { return nil }
    var fields: HTTPFields = [
      "Access-Control-Allow-Methods": "GET, HEAD, POST, PUT, PATCH, DELETE", "Access-Control-Max-Age": "3600",
    ]
    // Libraries add fields of their own, as for tracing. No field but the token gives a permission.
    fields["Access-Control-Allow-Headers"] = request.fields["Access-Control-Request-Headers"]
    return HTTPResponse(.noContent, fields)
  }

  /// Keeps the pages of applications from the paths for operators.
  func check(_ request: HTTPRequest, for resource: Resource) throws(Refusal) {
    guard access.applicationOrigin(of: request) != nil else { return }
    switch resource {
    case .schema, .openAPI, .list, .record, .history, .call, .outcome, .changes: return
    case .page, .drive, .status, .conflicts, .repair, .peers, .health, .ready, .metrics, .graph:
      throw Refusal(
        .forbidden, "FOREIGN_ORIGIN",
        "this route is not available to web pages from other origins: --http-app-origin "
          + "allows them only to access records, call methods and read /changes")
    }
  }
}

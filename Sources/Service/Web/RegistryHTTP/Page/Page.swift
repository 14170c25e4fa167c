import CSodium
import CompactEncoding
import HTTP
import HypercoreCrypto

/// The page at `/`: one text without outside resources, which reads everything else over this interface.
///
/// It tells nothing about the database itself, so every client may load it. It runs only the script and the style whose
/// hashes the header names, so that a text from the database can never become code.
///
/// The build embeds `page.html`, `page.css` and the files of `Script`, which become one script with one scope.
enum Page {
  private typealias Files = PackageResources

  /// Only the last file does anything at once, so the order of the others does not matter.
  private static let script = text(
    Files.elements_js, Files.words_js, Files.requests_js, Files.place_js, Files.schema_js, Files.filters_js,
    Files.list_js, Files.record_js, Files.history_js, Files.model_js, Files.card_js, Files.files_js, Files.versions_js,
    Files.hub_js, Files.pictures_js, Files.timeline_js, Files.dataset_js, Files.folders_js, Files.trash_js,
    Files.commands_js, Files.csv_js, Files.nodes_js, Files.status_js, Files.changes_js, Files.conflicts_js,
    Files.branches_js, Files.confirm_js, Files.refresh_js, Files.main_js)
  private static let style = text(Files.page_css)
  private static let html = Array(
    text(Files.page_html).replacing("/*STYLE*/", with: style).replacing("/*SCRIPT*/", with: script).utf8)
  private static let tag = "\"\(ViewState.hash(Blake2b.hash(html)))\""

  private static let policy = [
    "default-src 'none'", "script-src '\(hash(script))'", "style-src '\(hash(style))'", "connect-src 'self'",
    "img-src data: blob:", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
  ].joined(separator: "; ")

  static func response(to request: HTTPRequest) -> HTTPResponse {
    guard !EntityTag.isKnown(tag, to: request.fields) else { return HTTPResponse(.notModified, ["ETag": tag]) }
    var response = HTTPResponse(.ok, type: "text/html; charset=utf-8", html)
    response.fields["Content-Security-Policy"] = policy
    response.fields["Referrer-Policy"] = "no-referrer"
    response.fields["ETag"] = tag
    return response
  }

  /// Browsers hash a text without its carriage returns, which a checkout may have added.
  private static func text(_ files: [UInt8]...) -> String {
    String(decoding: files.joined().filter { $0 != 0x0d }, as: UTF8.self)
  }

  /// The hash of a text between two tags, as a source in a policy.
  static func hash(_ text: String) -> String {
    let bytes = Array(text.utf8)
    var hash = [UInt8](repeating: 0, count: Int(crypto_hash_sha256_BYTES))
    crypto_hash_sha256(&hash, bytes, UInt64(bytes.count))
    return "sha256-" + Base64.encode(hash)
  }
}

extension String {
  /// The text with the first occurrence of another one replaced.
  fileprivate func replacing(_ old: String, with new: String) -> String {
    let (bytes, mark) = (Array(utf8), Array(old.utf8))
    let start = bytes.indices.first { bytes[$0...].starts(with: mark) }
    guard let start else { return self }
    return String(decoding: bytes[..<start] + Array(new.utf8) + bytes[(start + mark.count)...], as: UTF8.self)
  }
}

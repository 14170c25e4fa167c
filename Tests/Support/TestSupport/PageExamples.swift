import Glibc

/// Runs the examples of a page as a reader would type them. CONTRIBUTING.md describes what a page may rely on.
public enum PageExamples {
  /// - Parameter path: a Markdown or manual page, which begins in the checkout unless it is absolute.
  public static func failures(of path: String) throws -> [Transcript.Failure] {
    let bytes = try readFile(path.hasPrefix("/") ? path : "\(checkout)/\(path)")
    let text = withOwnAddresses(String(decoding: bytes, as: UTF8.self))
    guard path.hasSuffix(".md") else { return try Transcript(page: text).failures() }
    let folder = TemporaryDirectory()
    let links = ["bin": Command.toolFolder, "examples": "\(checkout)/examples", "scripts": "\(checkout)/scripts"]
    for (name, target) in links where symlink(target, folder.file(name)) != 0 {
      throw CommandError("cannot link to \(target)")
    }
    var transcript = Transcript(document: text)
    transcript.isPasted = path.contains(/(^|\/)(README|\d\d-[a-z-]+)\.md$/)
    transcript.hasTerminal = transcript.isPasted
    if !transcript.isPasted {
      transcript.steps.insert(Transcript.Step("kill() { kill_and_wait \"$@\"; }", line: 0), at: 0)
    }
    return try transcript.failures(in: folder, shell: "/bin/bash", environment: ["HYPERTOOLS_TIMEOUT": "2m"])
  }

  /// Moves the ports 8000 to 9999 of 127.0.0.1 to a random loopback address, so that pages can run side by side. The
  /// ports change, too, since another program may listen on 8080 of all addresses.
  private static func withOwnAddresses(_ text: String) -> String {
    let host = "127." + (0..<3).map { _ in String(Int.random(in: 100...250)) }.joined(separator: ".")
    return text.replacing(/127\.0\.0\.1:([89]\d{3})(?!\d)/) { "\(host):2\($0.1)" }
  }
}

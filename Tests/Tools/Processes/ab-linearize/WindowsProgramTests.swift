import Glibc
import TestSupport
import Testing

/// Apply programs that were written on Windows.
@Suite struct WindowsProgramTests {
  private func follow(_ program: String) throws -> Command.Result {
    try Store().run(
      "ab-linearize", ["follow", "--init", "--once", "--append", "--apply", program], input: Array("a\n".utf8))
  }

  @Test(arguments: [
    ("#!/bin/sh\r\nexit 1\r\n", "Windows line ends"), ("\u{feff}#!/bin/sh\nexit 1\n", "a byte order mark"),
  ])
  func scriptThatCannotStartIsToldWhy(text: String, cause: String) throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("apply", Array(text.utf8))
    chmod(path, 0o755)
    let result = try follow(path)
    #expect(result.status == 3 && result.messages.contains(cause), "\(result.messages)")
  }

  @Test func outputMayBeginWithAByteOrderMark() throws {
    let result = try follow(#"printf '\357\273\277'; exec '\#(checkout)/examples/apply/upper-case'"#)
    #expect(result.status == 0, "\(result.messages)")
  }
}

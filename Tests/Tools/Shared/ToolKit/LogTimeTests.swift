import Glibc
import Testing

@testable import ToolKit

@Suite struct LogTimeTests {
  @Test func timesAreInUTCWithMilliseconds() {
    #expect(LogTime.text(timespec(tv_sec: 0, tv_nsec: 0)) == "1970-01-01T00:00:00.000Z")
    #expect(LogTime.text(timespec(tv_sec: 951_782_400, tv_nsec: 7_999_999)) == "2000-02-29T00:00:00.007Z")
  }
}

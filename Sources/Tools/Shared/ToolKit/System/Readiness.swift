public import ArgumentParser
import Glibc

/// `--ready-fd N`: a daemon reports that it is ready by writing a line feed to descriptor N and closing it, as s6 and
/// similar supervisors expect. systemd hears it without an option.
public struct ReadinessOptions: ParsableArguments, Sendable {
  @Option(
    name: .customLong("ready-fd"),
    help: ArgumentHelp("Write a newline to this file descriptor when ready.", valueName: "n"))
  var descriptor: Int32?

  public init() {}

  public func validate() throws {
    guard let descriptor else { return }
    if descriptor < 3 { throw ValidationError("--ready-fd must be above 2") }
    if fcntl(descriptor, F_GETFD) < 0 { throw ValidationError("descriptor \(descriptor) of --ready-fd is not open") }
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
  }

  /// Reports that the daemon is ready. A closed reader does not matter.
  public func announce() {
    ServiceManager.notify("READY=1")
    guard let descriptor else { return }
    var line: UInt8 = 0x0a
    _ = write(descriptor, &line, 1)
    close(descriptor)
  }
}

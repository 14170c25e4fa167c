import Basics
import Corestore
import Glibc
import HTTP
import NodeServer
import Pipelines
import RegistryNode

/// Follows the renewals of the certificate of an HTTPS address, and reports them.
final class CertificateWatch: Sendable {
  private static let intervalMilliseconds = TimeScale.scaled(UInt64(1_000))

  private let files: CertificateFiles
  private let url: String
  private let reporter: Reporter

  /// Starts a thread, which ends with the watch. On the event loop, files on a stalled network share would stop the node.
  init(_ files: CertificateFiles, url: String, _ reporter: Reporter) throws(WorkerThreadError) {
    (self.files, self.url, self.reporter) = (files, url, reporter)
    try WorkerThread.detach { [weak self] in
      repeat { usleep(UInt32(Self.intervalMilliseconds) * 1_000) } while self?.look() != nil
    }
  }

  var status: HTTPSStatus {
    HTTPSStatus(
      url: url, certificatePath: files.certificatePath, validity: files.identity.validity,
      refusal: files.failure?.description)
  }

  private func look() {
    switch files.reload(at: SystemClock.milliseconds()) {
    case .renewed:
      reporter.notice("using the changed certificate, which expires at \(status.expiryText)", event: "certificate")
    case .refused(let failure): reporter.problem("\(failure)", hint: "the previous certificate stays in use")
    case nil: break
    }
  }
}

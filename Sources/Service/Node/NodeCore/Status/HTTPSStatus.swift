import Basics
package import JSON
import Registry

/// Where a node answers HTTPS, and with which certificate. Times are in milliseconds since 1970.
package struct HTTPSStatus: Sendable, Equatable {
  package let url: String
  package let certificatePath: String
  /// When the certificate in use becomes valid, and when it expires.
  package let start: UInt64
  package let expiry: UInt64
  /// Why the present files are not in use, if they are not.
  package let refusal: String?

  /// How long before the expiry an operator must act. For a short-lived certificate, it is a tenth of its life.
  private static let noticeMilliseconds: UInt64 = 7 * 86_400_000

  package init(url: String, certificatePath: String, validity: ClosedRange<UInt64>, refusal: String?) {
    (self.url, self.certificatePath, self.refusal) = (url, certificatePath, refusal)
    (start, expiry) = (validity.lowerBound, validity.upperBound)
  }

  package var isCurrent: Bool { refusal == nil }

  /// For people, to the minute.
  package var expiryText: String { ClusterGrant.text(ofExpiry: expiry) }

  /// Why an operator must act, if clients refuse the certificate, will do so soon, or do not get its renewal.
  package func wait(at now: UInt64) -> NodeWait? {
    let isUrgent = now + min(Self.noticeMilliseconds, (expiry - start) / 10) > expiry
    guard !isCurrent || isUrgent || now < start else { return nil }
    let state =
      now < start
      ? "is not valid before \(ClusterGrant.text(ofExpiry: start))"
      : "\(now > expiry ? "expired" : "expires") at \(expiryText)"
    guard let refusal else {
      return NodeWait(
        .certificate, "a new certificate in \(SafeText.line(certificatePath)): the current certificate \(state)")
    }
    return NodeWait(
      .certificate,
      "a usable certificate: \(SafeText.line(refusal)); the previous certificate stays in use, and \(state)")
  }

  package var json: JSON {
    [
      "url": .string(url), "certificate": .string(certificatePath), "validFrom": .integer(Int64(clamping: start)),
      "validUntil": .integer(Int64(clamping: expiry)), "expires": .string(timeText(milliseconds: expiry)),
      "refusal": refusal.map { .string($0) } ?? .null,
    ]
  }

  package init?(_ json: JSON?) {
    guard let url = json?["url"]?.string, let path = json?["certificate"]?.string,
      let start = json?["validFrom"]?.unsigned, let expiry = json?["validUntil"]?.unsigned, start <= expiry
    else { return nil }
    self.init(url: url, certificatePath: path, validity: start...expiry, refusal: json?["refusal"]?.string)
  }
}

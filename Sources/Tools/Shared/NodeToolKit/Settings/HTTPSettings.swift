import ArgumentParser
import ToolKit
package import Transport

/// Where HTTP requests are answered, and for whom.
package struct HTTPSettings {
  /// Who may read. The server cannot tell the clients of a proxy from local ones, so there is no choice between them.
  package enum Readers: String, ExpressibleByArgument, CaseIterable {
    case token
    case anyone
  }

  package var address: HTTPAddress?
  package var secureAddress: HTTPSAddress?
  package var certificateFile: String?
  package var keyFile: String?
  var tokenFile: String?
  var readers: Readers?
  package var url: String?
  var uploadSize: SizeArgument?
  package var connectionCount: Int?
  package var origins: [String] = []
  package var applicationOrigins: [String] = []
  package var permissions = SocketPermissions()

  package var addresses: [TransportAddress] { [address?.address, secureAddress?.address].compactMap(\.self) }
  package var isServed: Bool { !addresses.isEmpty }
  package var isUnix: Bool { if case .unix? = address?.address { true } else { false } }
  package var uploadByteCount: UInt64 { uploadSize.map { UInt64($0.bytes) } ?? 500 << 30 }

  func validate() throws {
    if case .unix(let path)? = address?.address, path.hasPrefix("https://") {
      throw ValidationError("--http does not serve TLS; pass \(path) to --https instead")
    }
    if secureAddress != nil, certificateFile == nil || keyFile == nil {
      throw ValidationError("--https needs \(certificateFile == nil ? "--tls-certificate" : "--tls-key")")
    }
    if !isUnix, permissions.group != nil || permissions.mode != nil {
      throw ValidationError("\(permissions.group != nil ? "--http-group" : "--http-mode") needs --http unix:PATH")
    }
    try requireRange(1...1_000_000, connectionCount, "--http-connections")
    if let group = permissions.group, group.number == nil {
      throw ValidationError("this machine has no group \(group.name)")
    }
  }

  /// What the option or the user's settings say; nil leaves the choice to the database.
  package func chosenReaders() throws -> Readers? {
    let settings = try Settings()
    guard readers == nil, let text = settings.value(.httpRead) else { return readers }
    guard let chosen = Readers(rawValue: text) else {
      throw ToolError(.usage, "\(settings.place(of: .httpRead)): http-read must be token or anyone, not \(text)")
    }
    return chosen
  }
}

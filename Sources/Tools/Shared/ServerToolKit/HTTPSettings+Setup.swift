import ArgumentParser
package import HTTP
package import NodeToolKit
package import RegistryHTTP
package import RegistryNode
import ToolKit
import Transport

extension HTTPSettings {
  /// Reads the certificate.
  package func endpoints() throws -> [HTTPServer.Endpoint] {
    let plain = address.map { [HTTPServer.Endpoint($0.address)] } ?? []
    guard let secureAddress, let certificateFile, let keyFile else { return plain }
    do {
      let files = try CertificateFiles(certificatePath: certificateFile, keyPath: keyFile)
      return plain + [HTTPServer.Endpoint(secureAddress.address, certificate: files)]
    } catch {
      switch error {
      case .noLibrary:
        throw ToolError(.incompatible, "\(error)", hint: "install OpenSSL 3, for example with: apt-get install openssl")
      case .unreadable: throw ToolError(.localIO, "\(error)")
      case .unusable: throw ToolError(.usage, "\(error)")
      }
    }
  }

  /// Without `--http-read`, the database's setting decides who may read. The client's address never does.
  package func access(_ rights: Rights) throws -> Access {
    let (publicAddress, chosen) = (try publicAddress(), try chosenReaders())
    // No browser reaches a Unix socket, and without a public address nobody knows the names of a server for anyone.
    let checksHost = !isUnix && (publicAddress != nil || chosen == nil && address?.address.isLocal == true)
    var access = Access(isOpen: chosen == .anyone, checksHost: checksHost, address: publicAddress)
    (access.permits, access.isPrivate) = ({ rights.current }, { rights.isPrivate })
    if chosen == nil { access.isChosenPublic = { rights.isChosenPublic } }
    access.allowedOrigins = try Self.origins(origins, of: "--http-origin")
    access.applicationOrigins = try Self.origins(applicationOrigins, of: "--http-app-origin")
    return access
  }

  private func publicAddress() throws -> PublicAddress? {
    let settings = try Settings()
    guard let text = url ?? settings.value(.httpURL) else { return nil }
    do { return try PublicAddress(text) } catch {
      let place = url == nil ? settings.place(of: .httpURL) : "--http-url"
      throw ToolError(.usage, "\(place): invalid public URL: \(text)", hint: error.description)
    }
  }

  private static func origins(_ texts: [String], of option: String) throws -> [Origin] {
    try texts.map { text in
      if let origin = Origin(typed: text) { return origin }
      throw ValidationError(
        "\(option) must be an origin (scheme, host and port) such as https://app.example.org, not \(text)")
    }
  }
}

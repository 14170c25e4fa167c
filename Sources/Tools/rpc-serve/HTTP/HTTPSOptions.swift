import ArgumentParser
import HTTP
import ToolKit

/// Where HTTPS requests are answered, and with which certificate.
struct HTTPSOptions: ParsableArguments {
  @Option(
    name: .customLong("https"),
    help: ArgumentHelp("Serve the web UI and the HTTP API with TLS on HOST:PORT.", valueName: "address"))
  var listen: HTTPSAddress?

  @Option(
    name: .customLong("tls-certificate"),
    help: ArgumentHelp("The PEM file with the certificate for --https, followed by its chain.", valueName: "file"),
    completion: .file())
  var certificateFile: String?

  @Option(
    name: .customLong("tls-key"), help: ArgumentHelp("The PEM file with the certificate's key.", valueName: "file"),
    completion: .file())
  var keyFile: String?

  func validate() throws {
    for (name, file) in [("--tls-certificate", certificateFile), ("--tls-key", keyFile)] {
      if listen == nil, file != nil { throw ValidationError("\(name) needs --https") }
      if listen != nil, file == nil { throw ValidationError("--https needs \(name)") }
    }
  }

  /// Reads the files. Nil without `--https`.
  func endpoint() throws(ToolError) -> HTTPServer.Endpoint? {
    guard let listen, let certificateFile, let keyFile else { return nil }
    do {
      let files = try CertificateFiles(certificatePath: certificateFile, keyPath: keyFile)
      return HTTPServer.Endpoint(listen.address, certificate: files)
    } catch {
      switch error {
      case .noLibrary:
        throw ToolError(.incompatible, "\(error)", hint: "install OpenSSL 3, for example with: apt-get install openssl")
      case .unreadable: throw ToolError(.localIO, "\(error)")
      case .unusable: throw ToolError(.usage, "\(error)")
      }
    }
  }
}

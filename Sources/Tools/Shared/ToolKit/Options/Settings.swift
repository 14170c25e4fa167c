import Glibc

/// Values that come from a flag, the environment, a configuration file or a default, in this order.
///
/// The setting `store` is the variable `HYPERTOOLS_STORE` and the line `store = PATH` of the configuration file:
/// `$HYPERTOOLS_CONFIG`, else `$XDG_CONFIG_HOME/hypertools/config`, else `~/.config/hypertools/config`, see
/// ``ConfigurationFile``. An unknown name is an error, so that users notice typing errors. Secrets are never read from
/// the environment or the file.
public struct Settings: Sendable {
  public enum Name: String, Sendable, CaseIterable {
    case store
    /// When a commit counts as done: `full` or `normal`.
    case sync
    /// The memory that a node may take for the tree of its view.
    case cache
    /// Servers that `rpc-call` asks, separated by spaces or commas.
    case server
    /// The file with the secret key by which nodes know the user.
    case identity
    /// The longest time to wait.
    case timeout
    /// When a write of records is answered.
    case wait
    /// Which state a read of records shows.
    case consistency
    /// Nodes of the DHT that is to be used.
    case dht
    /// Who may read from a server over HTTP.
    case httpRead = "http-read"
    /// The address under which a proxy shows that server.
    case httpURL = "http-url"

    /// The value when nothing is set; nil when each command has its own.
    public var standard: String? {
      switch self {
      case .store: StoreLocation.standardPath
      case .sync: StoreLocation.Sync.full.rawValue
      case .dht: "none"
      case .cache: "256M"
      case .wait: "auto"
      case .consistency: "current"
      case .server, .identity, .timeout, .httpRead, .httpURL: nil
      }
    }

    public var variable: String { "HYPERTOOLS_" + String(rawValue.uppercased().map { $0 == "-" ? "_" : $0 }) }
  }

  private let file: ConfigurationFile?

  /// Loads the settings of this process. A missing configuration file is an error only when `HYPERTOOLS_CONFIG` names
  /// it.
  public init() throws(ToolError) {
    guard let path = Settings.filePath else {
      file = nil
      return
    }
    let isNamed = System.environment("HYPERTOOLS_CONFIG") != nil
    guard isNamed || access(path, F_OK) == 0 else {
      file = nil
      return
    }
    file = try ConfigurationFile(path: path)
  }

  /// The value from the environment, else from the file, else nil.
  public func value(_ name: Name) -> String? { System.environment(name.variable) ?? file?.values[name] }

  /// The same, converted by `parse`, whose error says which values are expected.
  package func value<Value>(_ name: Name, parse: (String) throws -> Value) throws(ToolError) -> Value? {
    guard let text = value(name), !text.isEmpty else { return nil }
    do { return try parse(text) } catch {
      throw ToolError(.usage, "\(place(of: name)): invalid value \(text) of the setting \(name.rawValue): \(error)")
    }
  }

  /// Where the value was set, for messages: the variable, or the file and line.
  public func place(of name: Name) -> String {
    if System.environment(name.variable) != nil { return name.variable }
    return file?.places[name] ?? name.variable
  }

  public func noTime(_ text: String) -> ToolError {
    ToolError(
      .usage, "\(place(of: .timeout)): invalid duration: \(text)",
      hint: "give a duration as a number followed by ms, s, m or h")
  }

  /// The path of the configuration file, which need not exist; nil when there is no home folder.
  public static var filePath: String? {
    if let path = System.environment("HYPERTOOLS_CONFIG") { return path }
    if let folder = System.baseFolder("XDG_CONFIG_HOME") { return folder + "/hypertools/config" }
    return System.environment("HOME").map { $0 + "/.config/hypertools/config" }
  }

  /// The folder for files that may be deleted at any time, which need not exist; nil when there is no home folder.
  public static var cacheFolder: String? {
    (System.baseFolder("XDG_CACHE_HOME") ?? System.environment("HOME").map { $0 + "/.cache" }).map {
      $0 + "/hypertools"
    }
  }

  package static func cacheByteCount() throws(ToolError) -> Int {
    let settings = try Settings()
    let text = settings.value(.cache) ?? Name.cache.standard ?? ""
    guard let size = SizeArgument(argument: text), size.bytes >= 1 << 20 else {
      throw ToolError(
        .usage, "\(settings.place(of: .cache)): the cache must be a size of at least 1M, not \(text)",
        hint: "for example: 256M")
    }
    return Int(size.bytes)
  }

  /// The timeout in milliseconds: the given one, else the setting, else the default.
  ///
  /// - Throws: a usage error when the setting is not a duration.
  public static func timeoutMilliseconds(
    _ given: DurationArgument?, default standard: Int64 = 30_000
  ) throws(ToolError) -> Int64 {
    if let given { return given.milliseconds }
    let settings = try Settings()
    guard let text = settings.value(.timeout) else { return standard }
    guard let value = DurationArgument(argument: text) else { throw settings.noTime(text) }
    return value.milliseconds
  }
}

import Glibc
import HypercoreCrypto
import JSON
import Transport

extension Row {
  /// Queries of a table with a million rows, by calls to its node.
  static let queries = [
    Row(
      name: "query-page", title: "a page of 100 from an indexed range, 1M rows", aim: .share(0.5),
      limit: "the same among 10,000 rows"
    ) { workspace in
      let (large, small) = (try TableNode(workspace, Table.large), try TableNode(workspace, Table.small))
      return Pair(ours: { try large.pages(workspace.budget) }, limit: { try small.pages(workspace.budget) })
    },
    filter("query-filter", "wind>=999", title: "rows scanned without an index, 1 in 1,000 wanted"),
    filter("query-filter-text", "station='S0417'", title: "the same by a text"),
    filter("query-filter-half", "wind>=500", title: "the same, half of them wanted"),
    Row(
      name: "query-sort-memory", title: "memory of hdb-view, the first 10 of 1M rows by a sort", unit: .megabytes,
      limit: "the same without the sort"
    ) { workspace in
      let store = try Table.store(workspace, Table.large)
      func peak(_ words: [String]) throws -> Sample {
        let program = try Program(workspace.tools + "/hdb-view", words + ["--store", store])
        let peak = program.peakMegabytes()
        guard program.wait() == 0 else { throw BenchError("hdb-view failed") }
        return .quantity(peak)
      }
      // Each takes many seconds, and needs the same memory every time.
      let (sorted, plain) = (try peak(["scan", "--sort", "wind", "-n", "10"]), try peak(["scan"]))
      return Pair(ours: { sorted }, limit: { plain })
    },
    groupedSum("query-sql", title: "hdb-view sql, a grouped sum over 1M rows", unit: .milliseconds, aim: .share(0.5)),
    groupedSum("query-sql-memory", title: "the memory of that", unit: .megabytes, aim: .figure(200)),
  ]

  private static func groupedSum(_ name: String, title: String, unit: Unit, aim: Aim) -> Row {
    Row(name: name, title: title, unit: unit, aim: aim, limit: "sqlite3 imports them from CSV, and answers") {
      workspace in
      let (store, file) = (try Table.store(workspace, Table.large), try Table.csv(workspace))
      let (ours, theirs) = (workspace.fresh("sums"), workspace.fresh("sums"))
      func run(_ words: [String], output: String) throws -> Sample {
        let start = now()
        let program = try Program(
          "/usr/bin/env", words + ["select station, sum(wind) as wind from row group by 1"], output: output)
        let peak = program.peakMegabytes()
        guard program.wait() == 0 else { throw BenchError("\(words[0]) failed") }
        return .quantity(unit == .megabytes ? peak : (now() - start) * 1e3)
      }
      let pair = Pair(
        ours: { try run([workspace.tools + "/hdb-view", "sql", "--store", store, "--csv"], output: ours) },
        limit: {
          try run(["sqlite3", "-header", "-separator", ",", ":memory:", ".import --csv '\(file)' row"], output: theirs)
        })
      _ = try (pair.ours(), pair.limit())
      guard try readText(ours) == readText(theirs) else { throw BenchError("sqlite3 has other sums") }
      return pair
    }
  }

  private static func filter(_ name: String, _ condition: String, title: String) -> Row {
    Row(name: name, title: title, aim: .share(0.5), limit: "SQLite counts the same rows, in this process") {
      workspace in
      let node = try TableNode(workspace, Table.large)
      let statement = try Table.database(workspace).prepare("SELECT count(*) FROM row WHERE \(condition)")
      func baseline() throws -> String {
        var text = ""
        _ = try statement.rows { text = String(decoding: $0, as: UTF8.self) }
        return text
      }
      guard try "\(node.count(condition))" == baseline() else { throw BenchError("SQLite counts other rows") }
      return Pair(
        ours: { try repeated(for: workspace.budget, step: Table.large) { keep(try node.count(condition)) } },
        limit: { try repeated(for: workspace.budget, step: Table.large) { keep(try baseline()) } })
    }
  }
}

/// Measurements of weather stations. Each store is loaded once for all rows of the benchmark.
private enum Table {
  static let (small, large) = (10_000, 1_000_000)
  nonisolated(unsafe) private static var stores: [Int: String] = [:]

  private static let description = """
    {"namespace": "t", "types": [{"name": "row", "fields": [{"name": "id", "type": "uint", "required": true},
      {"name": "day", "type": "date?"}, {"name": "low", "type": "float64?"}, {"name": "wind", "type": "int?"},
      {"name": "station", "type": "string?"}, {"name": "sky", "type": "string?"}]}],
     "collections": [{"name": "row", "schema": "@t/row", "key": ["id"]}],
     "indexes": [{"name": "by-low", "collection": "@t/row", "key": ["low"]}]}
    """

  private static let names = ["id", "day", "low", "wind", "station", "sky"]

  /// Each is the same in JSON, in CSV and in SQL.
  private static func cells(_ id: Int) -> [String] {
    func mixed(_ salt: UInt64, _ count: UInt64) -> UInt64 {
      let bits = (UInt64(id) &+ salt << 32) &* 0x9e37_79b9_7f4a_7c15
      return ((bits ^ bits >> 29) &* 0xbf58_476d_1ce4_e5b9) >> 32 % count
    }
    return [
      "\(id)", "\(1_325_376_000_000 + id / 1_000 * 86_400_000)", "\(Double(mixed(1, 6_000)) / 100 - 30)",
      "\(mixed(2, 1_000))", "\"S\(String(10_000 + mixed(3, 1_000)).dropFirst())\"",
      ["\"sun\"", "\"drizzle\"", "\"snow showers\""][Int(mixed(4, 3))],
    ]
  }

  static func store(_ workspace: Workspace, _ count: Int) throws -> String {
    if let store = stores[count] { return store }
    let (store, schema, lines) = (workspace.fresh("store"), workspace.fresh("schema"), workspace.fresh("rows"))
    try write([description], to: schema)
    try write(
      stride(from: 0, to: count, by: 1_000).lazy.map { first in
        let changes = (first..<first + 1_000).map { id in
          "{\"put\":\"row\",\"record\":{\(zip(names, cells(id)).map { "\"\($0)\":\($1)" }.joined(separator: ","))}}"
        }
        return "{\"changes\":[\(changes.joined(separator: ","))]}"
      }, to: lines)
    guard try Program(workspace.tools + "/registry-admin", ["init", "--store", store, "--schema", schema]).wait() == 0
    else { throw BenchError("init failed") }
    let (server, name) = try serve(store, workspace)
    let words = ["--server", name, "--timeout", "30m", "--batch", "write"]
    let status = try withExtendedLifetime(server) {
      try Program(workspace.tools + "/rpc-call", words, input: lines).wait()
    }
    guard status == 0 else { throw BenchError("the load failed") }
    stores[count] = store
    return store
  }

  /// With HTTP, also the small store has an index for reading.
  static func serve(
    _ store: String, _ workspace: Workspace, http: Bool = false
  ) throws -> (RunningProgram, name: String) {
    let log = workspace.fresh("log")
    let server = try RunningProgram(
      workspace.tools + "/rpc-serve",
      ["--store", store, "--listen", "127.0.0.1:0"] + (http ? ["--http", "127.0.0.1:0"] : []), errors: log)
    try server.wait(until: "@", in: log)
    return (server, String(try readText(log).split(whereSeparator: \.isWhitespace).first { $0.contains("@") } ?? ""))
  }

  static func csv(_ workspace: Workspace) throws -> String {
    let path = workspace.fresh("rows.csv")
    try write((-1..<large).lazy.map { ($0 < 0 ? names : cells($0)).joined(separator: ",") }, to: path)
    return path
  }

  static func database(_ workspace: Workspace) throws -> RawDatabase {
    let database = try RawDatabase(workspace.fresh("table"))
    try database.execute(
      "CREATE TABLE row (id INTEGER PRIMARY KEY, day INT, low REAL, wind INT, station TEXT, sky TEXT)")
    for first in stride(from: 0, to: large, by: 10_000) {
      let rows = (first..<first + 10_000).map { "(\(cells($0).joined(separator: ",")))" }.joined(separator: ",")
      try database.execute("INSERT INTO row VALUES " + String(rows.map { $0 == "\"" ? "'" : $0 }))
    }
    try database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    return database
  }

  private static func write(_ lines: some Sequence<String>, to path: String) throws {
    guard let file = fopen(path, "w") else { throw BenchError("cannot write \(path)") }
    defer { fclose(file) }
    for line in lines { fputs(line + "\n", file) }
  }
}

/// The node of such a table, once its index for reading is made, and a caller.
private final class TableNode {
  private let server: RunningProgram
  private let loop = TransportLoop()
  private let client: RPCClient

  init(_ workspace: Workspace, _ count: Int) throws {
    let (server, name) = try Table.serve(Table.store(workspace, count), workspace, http: true)
    let words = name.split(separator: "@").map(String.init)
    guard words.count == 2, let address = TransportAddress(words[1]) else { throw BenchError(name) }
    var generator = SystemRandomNumberGenerator()
    let (key, keyPair) = (try KeyIdentifier.decode(words[0]), KeyPair(using: &generator))
    self.server = server
    client = try blocking { [loop] in
      try await RPCClient.connect(on: loop, to: address, serverKey: key, keyPair: keyPair)
    }
    var used = -100.0
    while try server.program.processorMilliseconds() - used > 20 {
      used = try server.program.processorMilliseconds()
      usleep(3_000_000)
    }
  }

  private func list(_ request: JSON) throws -> [UInt8] {
    try blocking { [client] in try await client.call("list-row", request.utf8()) }
  }

  func count(_ condition: String) throws -> Int64 {
    var (sum, after) = (Int64(0), JSON.null)
    repeat {
      let reply = try JSON(parsing: list(["count": ["where": .string(condition), "after": after]]))
      (sum, after) = (sum + (reply["count"]?.integer ?? 0), reply["next"] ?? .null)
    } while !after.isNull
    return sum
  }

  func pages(_ budget: Double) throws -> Sample {
    try repeated(for: budget) {
      keep(try list(["where": .string("low>=\(Double(Int.random(in: -3_000..<2_800)) / 100)")]))
    }
  }
}

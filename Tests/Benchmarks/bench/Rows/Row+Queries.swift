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
    sql("query-sql", title: "hdb-view sql, a grouped sum over 1M rows", groupedSum, tables: Table.rows),
    sql(
      "query-sql-memory", title: "the memory of that", unit: .megabytes, aim: .figure(200), groupedSum,
      tables: Table.rows),
    sql("query-sql-join", title: "hdb-view sql, a join of 100,000 rows each on text", textJoin, tables: Shop.tables),
  ]

  private static let groupedSum = "select station, sum(wind) as wind from row group by 1"
  private static let textJoin = """
    select town, count(*) as idle from customers c left join orders o on o.email = c.email \
    where o.number is null group by 1
    """

  private static func sql(
    _ name: String, title: String, unit: Unit = .milliseconds, aim: Aim = .share(0.5), _ statement: String,
    tables: @escaping @Sendable (Workspace) throws -> LoadedTables
  ) -> Row {
    Row(name: name, title: title, unit: unit, aim: aim, limit: "sqlite3 imports them from CSV, and answers") {
      workspace in
      let (store, files) = try tables(workspace)
      let imports = files.map { ".import --csv '\($0.value)' \($0.key)" }
      let (ours, theirs) = (workspace.fresh("sums"), workspace.fresh("sums"))
      func run(_ words: [String], output: String) throws -> Sample {
        let start = now()
        let program = try Program("/usr/bin/env", words + [statement], output: output)
        let peak = program.peakMegabytes()
        guard program.wait() == 0 else { throw BenchError("\(words[0]) failed") }
        return .quantity(unit == .megabytes ? peak : (now() - start) * 1e3)
      }
      let pair = Pair(
        ours: { try run([workspace.tools + "/hdb-view", "sql", "--store", store, "--csv"], output: ours) },
        limit: {
          try run(["sqlite3", "-header", "-separator", ",", ":memory:"] + imports, output: theirs)
        })
      _ = try (pair.ours(), pair.limit())
      guard try readText(ours) == readText(theirs) else { throw BenchError("sqlite3 has another answer") }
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

/// A store, and for each of its tables a CSV file with the same rows.
private typealias LoadedTables = (store: String, files: [String: String])

/// Customers and their orders, both with texts as keys. Half of the customers have two orders, and the others none.
private enum Shop {
  private static let count = 100_000
  private static let description = """
    {"namespace": "t", "types": [
      {"name": "customers", "fields": [{"name": "email", "type": "string", "required": true}, {"name": "town", "type": "string"}]},
      {"name": "orders", "fields": [{"name": "number", "type": "string", "required": true}, {"name": "email", "type": "string"}]}],
     "collections": [{"name": "customers", "schema": "@t/customers", "key": ["email"]},
      {"name": "orders", "schema": "@t/orders", "key": ["number"]}]}
    """

  static func tables(_ workspace: Workspace) throws -> LoadedTables {
    let tables = [
      (name: "customers", fields: ["email", "town"], rows: (0..<count).map { ["c\($0)@example.org", "t\($0 % 49)"] }),
      (
        name: "orders", fields: ["number", "email"],
        rows: (0..<count).map { ["A-\($0)", "c\($0 / 2 * 2)@example.org"] }
      ),
    ]
    var files: [String: String] = [:]
    var puts: [String] = []
    for table in tables {
      let path = workspace.fresh("rows.csv")
      try Table.write(([table.fields] + table.rows).map { $0.joined(separator: ",") }, to: path)
      files[table.name] = path
      puts += table.rows.map { row in Table.put(table.name, table.fields, row.map { "\"\($0)\"" }) }
    }
    return (try Table.load(workspace, description, count: puts.count) { puts[$0] }, files)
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
    let store = try load(workspace, description, count: count) { put("row", names, cells($0)) }
    stores[count] = store
    return store
  }

  /// The change that puts a record with these values, which are in JSON.
  static func put(_ collection: String, _ names: [String], _ values: [String]) -> String {
    let members = zip(names, values).map { "\"\($0)\":\($1)" }.joined(separator: ",")
    return "{\"put\":\"\(collection)\",\"record\":{\(members)}}"
  }

  /// A new store with so many changes, written in transactions of 1,000.
  static func load(
    _ workspace: Workspace, _ description: String, count: Int, change: @escaping (Int) -> String
  ) throws -> String {
    let (store, schema, lines) = (workspace.fresh("store"), workspace.fresh("schema"), workspace.fresh("rows"))
    try write([description], to: schema)
    try write(
      stride(from: 0, to: count, by: 1_000).lazy.map { first in
        "{\"changes\":[\((first..<first + 1_000).map(change).joined(separator: ","))]}"
      }, to: lines)
    guard
      try Program(workspace.tools + "/registry-admin", ["init", "--public", "--store", store, "--schema", schema])
        .wait() == 0
    else { throw BenchError("init failed") }
    let (server, name) = try serve(store, workspace)
    let words = ["--server", name, "--timeout", "30m", "--batch", "write"]
    let status = try withExtendedLifetime(server) {
      try Program(workspace.tools + "/rpc-call", words, input: lines).wait()
    }
    guard status == 0 else { throw BenchError("the load failed") }
    return store
  }

  /// With HTTP, also the small store has an index for reading.
  static func serve(
    _ store: String, _ workspace: Workspace, http: Bool = false
  ) throws -> (RunningProgram, name: String) {
    let log = workspace.fresh("log")
    let server = try RunningProgram(
      workspace.tools + "/rpc-serve",
      ["--store", store, "--listen", "127.0.0.1:0", "--open-write"] + (http ? ["--http", "127.0.0.1:0"] : []),
      errors: log)
    try server.wait(until: "@", in: log)
    return (server, String(try readText(log).split(whereSeparator: \.isWhitespace).first { $0.contains("@") } ?? ""))
  }

  static func rows(_ workspace: Workspace) throws -> LoadedTables {
    let path = workspace.fresh("rows.csv")
    try write((-1..<large).lazy.map { ($0 < 0 ? names : cells($0)).joined(separator: ",") }, to: path)
    return (try store(workspace, large), ["row": path])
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

  static func write(_ lines: some Sequence<String>, to path: String) throws {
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

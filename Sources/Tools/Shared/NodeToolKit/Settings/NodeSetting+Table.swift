import RegistryNode
import ToolKit
import TransportToolKit

extension NodeSetting {
  private typealias Row = NodeSetting

  /// The options of a node, by the sections of the help.
  static let table: [(topic: Topic, settings: [NodeSetting])] = [
    (.common, common), (.access, access), (.cluster, cluster), (.files, files), (.backups, backups), (.https, https),
    (.http, http), (.upstream, upstream), (.commands, commands), (.service, service), (.tuning, tuning),
  ]

  private static let common = [
    Row(
      "listen", .many("address", \.listen, .address), for: .peers, .locates,
      help: "The address to listen on: [HOST:]PORT, unix:PATH, or the word dht to be reachable only through the DHT; "
        + "repeatable (default: \(ListenAddress.standard))."),
    Row(
      "http", .one("address", \.http.address, .address), for: .calls, .locates, needsStore: true,
      help: "Serve the web UI and the HTTP API on HOST:PORT."),
    Row(
      "drives", .flag(\.sharesDrives), for: .doors, .protects, needsStore: true,
      help: "Store replicas of model files, and serve them."),
    Row(
      "rights", .file(\.rightsFile), for: .doors, .opens,
      help: "The permissions file for caller keys and tokens; edits apply at once."),
    Row(
      "name", .one("name", \.name), for: .peers, .plain, needsStore: true,
      help: "The name of this node, which all nodes see (default: the host's name)."),
    Row(
      "without", Value(kind: .option, name: "option", isRepeatable: true), for: [.peers, .order, .calls], .ofProcess,
      needsStore: true, help: "Remove this saved option, such as backup, from the store; repeatable."),
  ]

  private static let access = [
    Row(
      "allow-write", .many("key", \.writers), for: .doors, .opens,
      help: "Give write permission to the caller with this key; repeatable."),
    Row(
      "admin", .many("key", \.administrators), for: .doors, .opens,
      help: "Allow the caller with this key to write, and to add and remove members; repeatable."),
    Row(
      "open-write", .flag(\.isOpenForWriting), for: .doors, .opens,
      help: "Let every caller write, unless the database is private."),
    Row(
      "write-log", .file(\.auditLog), for: .calls, .protects,
      help: "Keep an audit log in this file: a line of JSON for each call that writes."),
  ]

  private static let cluster = [
    Row(
      "cluster", .many("nodes", \.cluster.lists), for: [.doors, .founding], .locates, needs: ["cluster-secret"],
      needsStore: true, help: "Form a cluster of these nodes, this one included: HOST[:PORT], separated by commas."),
    Row(
      "cluster-secret", .file(\.cluster.secretFile), for: [.doors, .founding], .opens, needs: ["cluster"],
      help: "With --cluster: a file with the secret that all its nodes share."),
    Row(
      "peer", .many("key@address", \.peers, .server, parse: ServerArgument.parse), for: .peers, .opensIfPrivate,
      needsStore: true, aliases: ["--connect", "--server"],
      help: "Stay connected to this node, given by server key and address; repeatable."),
    Row(
      "advertise", .many("address", \.advertised, .address), for: .peers, .locates, needsStore: true,
      help: "The HOST:PORT at which other members reach this node; repeatable. "
        + "Pass --advertise none to announce no address."),
    Row(
      "dht", .one("nodes", \.dht.choice), for: .peers, .locates,
      help: "The DHT in which peers find each other: \"public\", \"none\", or the HOST:PORT of DHT nodes "
        + "(default: $HYPERTOOLS_DHT, else none)."),
    Row(
      "dht-port", .one("port", \.dhtPort), for: .peers, .locates,
      help: "The UDP port for connections through the DHT (default: the first free port from 49737 on)."),
    Row(
      "share", .many("log", \.shared), for: .peers, .opens, needsStore: true,
      help: "Also serve this log to peers that know its key; repeatable. Pass --share all to serve every log."),
  ]

  private static let files = [
    Row(
      "keep", .one("size", \.keptSize, parse: SizeArgument.space), for: .peers, .deletes, needs: ["drives"],
      help: "With --drives: the disk space for model files, such as 200G. The node exceeds this limit "
        + "if a version would otherwise have too few replicas for a majority."),
    Row(
      "trash", .one("time", \.trashTime, parse: DurationArgument.ageOrZero), for: .calls, .protects,
      help: "How long models deleted by callers stay in the trash (default: 7d)."),
    Row(
      "http-uploads", .one("size", \.http.uploadSize, parse: SizeArgument.space), for: .calls, .plain, needs: web,
      help: "The disk space for unfinished uploads of models (default: 500G)."),
  ]

  private static let backups = [
    Row(
      "backup", .one("dir", \.jobs.folder, .folder, parse: BackupFolder.parse), for: .peers, .protects,
      needsStore: true, help: "Add a snapshot to this backup folder each day."),
    Row(
      "backup-secrets", .flag(\.jobs.includesSecrets), for: .peers, .opens, needs: ["backup"],
      help: "With --backup: include the node's secret keys."),
    Row(
      "keep-backups", .one("age", \.jobs.backupAge, parse: DurationArgument.age), for: .peers, .deletes,
      needs: ["backup"], help: "With --backup: delete snapshots older than this, such as 30d."),
    Row(
      "keep-history", .one("age", \.jobs.historyAge, parse: DurationArgument.age), for: .peers, .deletes,
      needsStore: true, help: "Delete history older than this, such as 30d, from this node's store."),
    Row(
      "drop-hashes", .flag(\.jobs.dropsHashes), for: .peers, .deletes, needs: ["keep-history"],
      help: "With --keep-history: free more space by also deleting the hashes that verify the deleted history."),
  ]

  private static let https = [
    Row(
      "https", .one("address", \.http.secureAddress, .address), for: .calls, .locates, needsStore: true,
      help: "Serve the web UI and the HTTP API with TLS on HOST:PORT."),
    Row(
      "tls-certificate", .file(\.http.certificateFile), for: .calls, .plain, needs: ["https"],
      help: "The PEM file with the certificate for --https, followed by its chain."),
    // The key of the certificate is the node's own, and lets nobody in.
    Row(
      "tls-key", .file(\.http.keyFile), for: .calls, .plain, needs: ["https"],
      help: "The PEM file with the certificate's key."),
  ]

  private static let web = ["http", "https"]

  private static let http = [
    Row(
      "http-read", .one("who", \.http.readers, .choice(["token", "anyone"])), for: .calls, .protects,
      opensWith: "anyone", needs: web,
      help: "Who may read over HTTP: anyone, or only clients with a token. By default, a token is needed unless "
        + "the database was made public. A private database always needs one. (values: token, anyone)"),
    Row(
      "http-tokens", .file(\.http.tokenFile), for: .calls, .opens, needs: web,
      help: "The file with the tokens of HTTP clients."),
    Row(
      "http-url", .one("url", \.http.url), for: .calls, .locates, needs: web,
      help: "The public URL at which clients reach this server: https://HOST/PATH/."),
    Row(
      "http-origin", .many("url", \.http.origins), for: .calls, .plain, needs: web,
      help: "Let web pages from https://HOST read models (CORS); repeatable."),
    Row(
      "http-app-origin", .many("url", \.http.applicationOrigins), for: .calls, .plain, needs: web,
      help: "Let web pages from https://HOST read and write records with a token (CORS); repeatable."),
    Row(
      "http-connections", .one("n", \.http.connectionCount), for: .calls, .plain, needs: web,
      help: "The maximum number of HTTP connections (default: 4096)."),
    Row(
      "http-group", .one("group", \.http.permissions.group), for: .calls, .plain, needs: ["http"],
      help: "Let this group use the Unix socket of --http."),
    Row(
      "http-mode", .one("mode", \.http.permissions.mode), for: .calls, .plain, needs: ["http"],
      help: "The file mode of the Unix socket of --http (default: 600, or 660 with --http-group)."),
  ]

  private static let upstream = [
    Row(
      "upstream", .one("url", \.upstream.address), for: .calls, .locates,
      help: "Fetch models from this hub: https://HOST."),
    Row(
      "upstream-allow", .many("pattern", \.upstream.patterns), for: .calls, .plain, needs: ["upstream"],
      help: "The models that may be fetched from the upstream hub, such as 'google/*'; repeatable."),
    Row(
      "upstream-token", .file(\.upstream.tokenFile), for: .calls, .opens, needs: ["upstream"],
      help: "The file with an access token for the upstream hub."),
    Row(
      "upstream-refresh", .one("time", \.upstream.refresh), for: .calls, .plain, needs: ["upstream"],
      help: "How long to wait before checking the upstream hub again for changes to a branch: a duration, or never "
        + "(default: 10m)."),
    Row(
      "upstream-keep", .one("size", \.upstream.size, parse: SizeArgument.space), for: .calls, .plain,
      needs: ["upstream"], help: "The disk space for files from the upstream hub (default: 500G)."),
    Row(
      "upstream-redirect", .many("url", \.upstream.neighbours), for: .calls, .plain, needs: ["upstream"],
      help: "Let the upstream hub redirect to this private address; repeatable."),
  ]

  private static let commands = [
    Row(
      "exec", .many("method=command", \.commands, .method), for: .calls, .opens,
      help: "Answer a method by running a command for each call; repeatable."),
    Row(
      "exec-lines", .many("method=command", \.lineCommands, .method), for: .calls, .opens,
      help: "Answer all calls of a method with one long-running command; repeatable."),
    Row(
      "jobs", .one("n", \.commandCount), for: .calls, .plain,
      help: "How many commands of one --exec may run at a time (default: 8)."),
  ]

  private static let service = [
    Row(
      "verbose", .flag(\.isVerbose), for: .doors, .plain, aliases: ["-v"],
      help: "Report every connection that opens or closes.")
  ]

  private static let tuning = [
    Row("sync", .one("how", \.sync), for: .everyone, .plain),
    Row(
      "timeout", .one("time", \.timeout), for: .doors, .plain,
      help: "How long to wait for a shell command to answer, and, at shutdown, for calls in progress to finish "
        + "(default: 30s)."),
    Row(
      "max-connections", .one("n", \.connectionCount), for: .doors, .plain,
      help: "The maximum number of open connections; further connections are closed at once (default: 1024)."),
    Row(
      "ack-interval", .one("time", \.voteInterval), for: .order, .plain,
      help: "The approximate time that an indexer waits before it votes on the writes of other members; "
        + "0 means that it never votes (default: 10ms)."),
    Row(
      "ack-threshold", .one("n", \.voteThreshold), for: .order, .plain,
      help: "Vote without waiting for --ack-interval once the number of updates received from other members reaches "
        + "n times the number of indexers; 0 turns early votes off (default: 4)."),
    Row(
      "write-delay", .one("time", \.writeDelay), for: .order, .plain,
      help: "The longest time that a write is delayed under heavy load, when the indexers take turns at writing; "
        + "0 turns the delay off (default: 1s)."),
  ]

  /// The other words on the command line of a node. The commands that take them also parse them.
  static let ofOtherParsers = [
    Row("base", Value(kind: .text), for: .founding, .setsUp, aliases: ["-b", "--bootstrap"]),
    Row("join", Value(kind: .text), for: .founding, .setsUp),
    Row("join-file", Value(kind: .file), for: .founding, .setsUp),
    Row("schema", Value(kind: .file), for: .founding, .setsUp),
    Row("system", Value(kind: .text), for: .founding, .setsUp),
    Row("public", Value(kind: .flag), for: .founding, .setsUp),
    Row("private", Value(kind: .flag), for: .founding, .setsUp),
    Row("no-create", Value(kind: .flag), for: .founding, .plain),
    Row("needs-init", Value(kind: .flag), for: .founding, .plain),
    Row("apply", Value(kind: .command), for: Takers(only: .order), .ofRun),
    Row("apply-timeout", Value(kind: .text), for: Takers(only: .order), .ofRun),
    Row("check-deterministic", Value(kind: .flag), for: Takers(only: .order), .ofRun),
    Row("view", Value(kind: .text), for: Takers(only: .order), .ofRun),
    Row("json", Value(kind: .flag), for: .everyone, .ofRun),
    Row("store", Value(kind: .text), for: .everyone, .ofProcess, aliases: ["-s", "--storage"]),
    Row("quiet", Value(kind: .flag), for: .everyone, .ofProcess, aliases: ["-q"]),
    Row("errors", Value(kind: .text), for: .everyone, .ofProcess),
    Row("color", Value(kind: .text), for: .everyone, .ofProcess, aliases: ["--colour"]),
    Row("brief", Value(kind: .flag), for: .report, .ofProcess),
    Row("full", Value(kind: .flag), for: .report, .ofProcess),
    Row("hex", Value(kind: .flag), for: .report, .ofProcess),
    Row("ready-fd", Value(kind: .text), for: .peers, .ofProcess),
    Row("calls-only", Value(kind: .flag), for: Takers(only: nil), .ofProcess, needsStore: true),
    Row("check", Value(kind: .flag), for: Takers(only: nil), .ofProcess),
    Row("saved", Value(kind: .flag), for: [], .ofProcess),
    Row("dry-run", Value(kind: .flag), for: [], .ofProcess),
    Row("prepare", Value(kind: .flag), for: [], .ofProcess),
    Row("stage", Value(kind: .text), for: [], .ofProcess),
  ]
}

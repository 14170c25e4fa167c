// swift-tools-version: 6.2
import PackageDescription

/// Language features on for every target: explicit `any`, imports internal unless said otherwise, members visible
/// only through the module that is imported, and lifetime annotations for readers that borrow their bytes.
/// A warning stops no build, so that users and tests share their builds. `scripts/test` fails for it afterwards.
let settings: [SwiftSetting] = [
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("MemberImportVisibility"),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("InferIsolatedConformances"),
  .enableExperimentalFeature("Lifetimes"),
]

let argumentParser = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let systemPackage = Target.Dependency.product(name: "SystemPackage", package: "swift-system")

/// A module has the name of its folder.
func name(_ path: String) -> String { String(path.split(separator: "/").last!) }

func library(_ path: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: name(path), dependencies: dependencies, path: "Sources/" + path, swiftSettings: settings)
}

func tests(_ path: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .testTarget(
    name: name(path) + "Tests", dependencies: [.byName(name: name(path)), "TestSupport"] + dependencies,
    path: "Tests/" + path, swiftSettings: settings)
}

func tool(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
  .executableTarget(
    name: name,
    dependencies: ["ToolKit", argumentParser] + dependencies,
    path: "Sources/Tools/" + name, swiftSettings: settings)
}

/// The files of the page's script; `Page.swift` joins them.
let pageScripts = [
  "branches", "card", "changes", "commands", "confirm", "conflicts", "csv", "dataset", "elements", "files", "filters",
  "folders", "history", "hub", "list", "main", "model", "nodes", "pictures", "place", "record", "refresh",
  "requests", "schema", "status", "timeline", "trash", "versions", "words",
]

/// `HYPERTOOLS_TESTS=Hypercore,Corestore swift test` builds and runs the tests of these modules alone.
let chosenTests = Context.environment["HYPERTOOLS_TESTS"]?.split(separator: ",").map { "\($0)Tests" }

let package = Package(
  name: "hypertools",
  products: [
    .library(name: "Hypercore", targets: ["Hypercore", "HypercoreCrypto", "CompactEncoding"]),
    .library(name: "Corestore", targets: ["Corestore"]),
    .library(name: "HypercoreArchive", targets: ["HypercoreArchive"]),
    .library(name: "Hyperbee", targets: ["Hyperbee"]),
    .library(name: "HyperDB", targets: ["HyperDB", "Hyperschema", "Hyperdispatch", "IndexEncoder"]),
    .library(name: "Hyperdrive", targets: ["Hyperdrive"]),
    .library(name: "Autobase", targets: ["Autobase", "AutobaseOrder"]),
    .library(name: "AutobaseClassic", targets: ["AutobaseClassic"]),
    .library(name: "GraphDrawing", targets: ["GraphDrawing", "AutobaseClassic"]),
    .library(name: "ProtomuxRPC", targets: ["ProtomuxRPC", "Protomux", "HypercoreCrypto"]),
    .library(name: "Registry", targets: ["Registry", "JSON"]),
    .library(name: "RegistryNode", targets: ["RegistryNode"]),
    .library(name: "RegistryClient", targets: ["RegistryClient", "Registry", "TypedRecords"]),
    .library(name: "DatabaseNode", targets: ["DatabaseNode"]),
    .library(name: "Replication", targets: ["Replication", "Protomux"]),
    .library(name: "Transport", targets: ["Transport"]),
    .library(name: "StoreNode", targets: ["StoreNode"]),
    .library(name: "UDX", targets: ["UDX"]),
    .library(name: "FuzzTargets", targets: ["FuzzTargets"]),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.3.0"),
    .package(url: "https://github.com/apple/swift-system", from: "1.4.0"),
  ],
  targets: [
    // C: the headers of libraries.
    .systemLibrary(
      name: "CSodium", path: "Sources/C/CSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"])]),
    .systemLibrary(
      name: "CSQLite", path: "Sources/C/CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(
      name: "CCmark", path: "Sources/C/CCmark", pkgConfig: "libcmark-gfm",
      providers: [.apt(["libcmark-gfm-dev", "libcmark-gfm-extensions-dev"])]),
    .systemLibrary(name: "CDigest", path: "Sources/C/CDigest", pkgConfig: "libmd", providers: [.apt(["libmd-dev"])]),
    .systemLibrary(name: "CLeafHash", path: "Sources/C/CLeafHash"),
    .systemLibrary(name: "CLZ4", path: "Sources/C/CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
    .systemLibrary(name: "CMalloc", path: "Sources/C/CMalloc"),
    .systemLibrary(name: "CMemmem", path: "Sources/C/CMemmem"),
    .systemLibrary(name: "CTee", path: "Sources/C/CTee"),
    .systemLibrary(name: "CStatx", path: "Sources/C/CStatx"),
    .systemLibrary(name: "CStrictSQL", path: "Sources/C/CStrictSQL", pkgConfig: "sqlite3"),
    .systemLibrary(name: "CWidth", path: "Sources/C/CWidth"),
    .systemLibrary(name: "CYaml", path: "Sources/C/CYaml", pkgConfig: "yaml-0.1", providers: [.apt(["libyaml-dev"])]),
    .systemLibrary(name: "CZstd", path: "Sources/C/CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),

    // Bytes: pure encodings.
    library("Bytes/Basics", ["ByteCoding", "CWidth"]),
    library("Bytes/JSON", ["ByteCoding"]),
    library("Bytes/ByteCoding"),
    library("Bytes/CompactEncoding", ["ByteCoding", "JSON"]),
    library("Bytes/IndexEncoder", ["ByteCoding"]),
    library("Bytes/Pipelines"),
    library("Bytes/Remedies", ["Basics"]),

    // Formats: what the files of models hold.
    library("Formats/ModelCard", ["CCmark", "CYaml", "JSON"]),

    // Logs: signed, in a store, in one file.
    library("Logs/HypercoreCrypto", ["ByteCoding", "CSodium", "CLeafHash"]),
    library("Logs/Hypercore", ["ByteCoding", "HypercoreCrypto"]),
    library(
      "Logs/Corestore",
      ["Basics", "Pipelines", "CSQLite", "CStatx", "HypercoreCrypto", "Hypercore", systemPackage]),
    library(
      "Logs/HypercoreArchive",
      ["ByteCoding", "JSON", "Pipelines", "CZstd", "HypercoreCrypto", "Hypercore", "Corestore", systemPackage]),

    // Data: databases and folders on a log.
    library("Data/Hyperbee", ["JSON", "CompactEncoding", "IndexEncoder", "Hypercore"]),
    library("Data/Hyperschema", ["ByteCoding", "JSON", "CompactEncoding"]),
    library("Data/Hyperdispatch", ["ByteCoding", "JSON", "CompactEncoding", "Hyperschema"]),
    library(
      "Data/HyperDB", ["ByteCoding", "JSON", "CompactEncoding", "IndexEncoder", "Hypercore", "Hyperbee", "Hyperschema"]),
    library("Data/SchemaJSON", ["ByteCoding", "JSON", "CompactEncoding", "HypercoreCrypto", "Hyperschema"]),
    library(
      "Data/Hyperdrive",
      ["JSON", "ByteCoding", "IndexEncoder", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee"]),

    // Order: many logs, one order.
    library("Order/AutobaseOrder", ["ByteCoding", "HypercoreCrypto", "Hypercore", heap]),
    library(
      "Order/Autobase",
      ["ByteCoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee", "AutobaseOrder"]),
    library("Order/AutobaseClassic", ["ByteCoding", "Hypercore", "Autobase", "GraphDrawing"]),
    library("Order/GraphDrawing", ["Basics", "ByteCoding", "Autobase"]),

    // Network.
    library("Network/UDX", ["ByteCoding"]),
    library("Network/DHTRPC", ["ByteCoding", "HypercoreCrypto"]),
    library("Network/HyperDHT", ["ByteCoding", "HypercoreCrypto", "DHTRPC", "UDX"]),
    library("Network/Hyperswarm", ["ByteCoding"]),
    library("Network/Protomux", ["ByteCoding"]),
    library("Network/ProtomuxRPC", ["ByteCoding", "Protomux"]),
    library("Network/Replication", ["ByteCoding", "HypercoreCrypto", "Hypercore", "Protomux", deque]),
    library(
      "Network/Transport",
      [
        "Basics", "HypercoreCrypto", "UDX", "DHTRPC", "HyperDHT", "Hyperswarm", "Protomux", "ProtomuxRPC",
        "Replication", nioCore, nioPosix, logging,
      ]),
    library(
      "Network/StoreNode", ["ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Replication", "Transport"]),
    library(
      "Network/HTTP",
      [
        "ByteCoding", "Pipelines", "Transport", deque, nioCore, nioPosix,
        .product(name: "NIOHTTP1", package: "swift-nio"), .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
        logging,
      ]),

    // Service: databases, and the registry as one of them.
    library(
      "Service/Database/Definitions",
      [
        "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hyperschema", "Hyperdispatch", "HyperDB",
        "SchemaJSON", "CMemmem",
      ]),
    library("Service/Database/Database", ["Hypercore", "Hyperbee", "HyperDB", "Autobase", "Definitions"]),
    library("Service/Database/QueryIndex", ["Corestore", "Database", systemPackage]),
    library("Service/Database/QueryExecutor", ["QueryIndex"]),
    .target(
      name: "RegistryCalls", dependencies: ["Definitions"], path: "Sources/Service/Client/RegistryCalls",
      resources: [.embedInCode("../../../../examples/registry-schema.json")], swiftSettings: settings),
    library(
      "Service/Node/Registry",
      [
        "JSON", "CompactEncoding", "IndexEncoder", "Hypercore", "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB",
        "Autobase", "Database", "RegistryCalls",
      ]),
    library("Service/Node/NodeCore", ["Corestore", "Hyperdrive", "Protomux", "Replication", "Registry"]),
    library("Service/Node/ModelReplicas", ["NodeCore"]),
    library("Service/Node/Conflicts", ["NodeCore", heap]),
    library("Service/Node/RegistryNode", ["ModelReplicas", "QueryExecutor"]),
    library(
      "Service/Node/NodeServer",
      [
        "Pipelines", "ProtomuxRPC", "Transport", "RegistryClient", "RegistryNode", "Conflicts", "Remedies", logging,
        systemPackage,
      ]),
    library("Service/Node/NodeAdmin", ["RegistryClient", "RegistryNode", "Conflicts"]),
    library("Service/Node/VerifiedReader", ["Basics", "Registry", "RegistryClient", "RegistryNode"]),
    library("Service/Web/Models", ["HubProtocol", "Hyperdrive", "VerifiedReader", systemPackage]),
    library("Service/Backups", ["HypercoreArchive", "Models", "NodeAdmin", "Remedies"]),
    library("Service/Web/ModelHub", ["HubProtocol", "ModelCard", "Models", "RegistryHTTP", "Upstream"]),
    library("Service/Web/Upstream", ["CDigest", "HTTP", "HubProtocol", "RegistryNode"]),
    library("Service/Web/NodeHTTP", ["ModelHub", "NodeServer", "RegistryHTTP", deque]),
    library("Service/Client/TypedRecords", ["RegistryClient"]),
    library("Service/Node/DatabaseNode", ["NodeAdmin", "NodeServer", "TypedRecords"]),
    library("Service/Web/HubProtocol", ["CLZ4", "CZstd", "Definitions", "Hyperdrive"]),
    library(
      "Service/Client/RegistryClient", ["ByteCoding", "HypercoreCrypto", "ProtomuxRPC", "Transport", "RegistryCalls"]),
    .target(
      name: "RegistryHTTP",
      dependencies: [
        "ByteCoding", "JSON", "CompactEncoding", "CSodium", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase",
        "HyperDB", "Hyperdrive", "GraphDrawing", "SchemaJSON", "Registry", "RegistryNode", "QueryIndex", "HTTP",
        "Conflicts", "Basics", "Hyperschema",
      ], path: "Sources/Service/Web/RegistryHTTP",
      resources: [.embedInCode("Page/page.html"), .embedInCode("Page/page.css")]
        + pageScripts.map { .embedInCode("Page/Script/\($0).js") }, swiftSettings: settings),

    // Tools, and what they share.
    library(
      "Tools/Shared/ToolKit", ["Basics", "Remedies", "JSON", "CMalloc", "CStatx", "HypercoreCrypto", argumentParser]),
    library("Tools/Shared/RecordStream", ["JSON", "ByteCoding", "HypercoreCrypto", "ToolKit", argumentParser]),
    library(
      "Tools/Shared/StoreToolKit",
      [
        "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "HypercoreArchive", "ToolKit",
        "RecordStream", argumentParser,
      ]),
    library(
      "Tools/Shared/ApplyProgram", ["ByteCoding", "JSON", "HypercoreCrypto", "Hypercore", "Autobase", "ToolKit"]),
    library(
      "Tools/Shared/RegistryToolKit", ["ByteCoding", "HypercoreCrypto", "RegistryNode", "ToolKit", "ApplyProgram"]),
    .target(
      name: "JavaScriptFiles", path: "Sources/Tools/Shared/JavaScriptFiles",
      resources: [
        "generate", "handlers", "member", "database/changes", "database/code", "database/definition", "database/index",
        "database/fields", "database/limits", "database/lookup", "database/patches", "database/models",
        "database/merges", "database/operations", "database/rule",
        "database/seen", "database/view", "database/links", "reader",
      ].map { .embedInCode("../../../../examples/javascript/\($0).js") }, swiftSettings: settings),
    library(
      "Tools/Shared/TransportToolKit",
      ["ByteCoding", "Pipelines", "HypercoreCrypto", "Transport", "ToolKit", logging, argumentParser]),
    library(
      "Tools/Shared/ReplicationToolKit",
      [
        "JSON", "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Protomux", "Replication", "Transport",
        "RegistryClient", "RegistryNode", "ToolKit", "StoreToolKit", "TransportToolKit", argumentParser,
      ]),
    library("Tools/Shared/SchemaToolKit", ["JSON", "Hyperschema", "ToolKit", argumentParser]),
    library("Tools/Shared/Tables", ["Definitions", "ToolKit", argumentParser, deque]),
    library("Tools/Shared/ViewToolKit", ["VerifiedReader", "ToolKit", "TransportToolKit", argumentParser]),
    library("Tools/Shared/ModelToolKit", ["Models", "Upstream", "StoreToolKit", "RegistryToolKit", "ViewToolKit"]),
    library(
      "Tools/Shared/NodeToolKit",
      ["Pipelines", "NodeServer", "NodeAdmin", "StoreToolKit", "RegistryToolKit", "TransportToolKit"]),
    library("Tools/Shared/ServerToolKit", ["NodeToolKit", "ModelToolKit", "RegistryHTTP"]),
    tool(
      "hc-log",
      [
        "ByteCoding", "JSON", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "HypercoreArchive", "Protomux",
        "Replication", "Transport", "Hyperbee", "Hyperdrive", "RegistryNode", "RecordStream", "StoreToolKit",
        "TransportToolKit", "ReplicationToolKit", "RegistryToolKit", "NodeToolKit",
      ]),
    tool(
      "hc-drive",
      [
        "ByteCoding", "JSON", "CStatx", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperdrive", "Transport",
        "Registry",
        "RegistryNode", "StoreToolKit", "RegistryToolKit", "TransportToolKit", "ReplicationToolKit", "ModelToolKit",
        systemPackage,
      ]),
    tool(
      "registry-admin",
      [
        "ByteCoding", "JSON", "CompactEncoding", "CSodium", "CSQLite", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperschema", "Hyperdispatch", "HyperDB", "Hyperdrive", "Autobase", "HypercoreArchive", "Registry",
        "RegistryNode",
        "StoreToolKit", "RegistryToolKit", "TransportToolKit", "JavaScriptFiles", "NodeAdmin", "NodeServer", "Tables",
        "ModelToolKit", "ServerToolKit", "Backups", "SchemaToolKit",
      ]),
    tool(
      "ab-linearize",
      [
        "ByteCoding", "JSON", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "AutobaseClassic",
        "HypercoreArchive", "GraphDrawing", "Registry", "RegistryNode", "RecordStream", "StoreToolKit", "ApplyProgram",
        "NodeToolKit", "SchemaToolKit",
      ]),
    tool(
      "hdb-view",
      [
        "ByteCoding", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB", "Autobase", "Protomux", "Replication", "Transport",
        "Registry", "RegistryNode", "Conflicts", "RecordStream", "StoreToolKit", "RegistryToolKit", "TransportToolKit",
        "ApplyProgram", "ViewToolKit", "Models", "Tables", "CSQLite", "CStrictSQL", "SchemaToolKit", "NodeAdmin",
      ]),
    tool(
      "rpc-serve",
      [
        "ByteCoding", "JSON", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Protomux",
        "ProtomuxRPC", "Replication", "Transport", "HTTP", "Registry", "RegistryNode", "RegistryHTTP", "StoreToolKit",
        "RegistryToolKit", "TransportToolKit", "ServerToolKit", "NodeHTTP", logging, deque,
      ]),
    tool(
      "rpc-call",
      [
        "ByteCoding", "JSON", "CompactEncoding", "Pipelines", "HypercoreCrypto", "Hyperschema", "SchemaJSON",
        "ProtomuxRPC", "Transport", "TransportToolKit", "RegistryCalls", "RegistryClient", "Tables", "SchemaToolKit",
        "CTee", deque,
      ]),
    tool("dht-node", ["JSON", "ByteCoding", "HypercoreCrypto", "DHTRPC", "HyperDHT", "Transport", "TransportToolKit"]),
    // `swift build --target every-tool` builds all tools at once.
    .target(
      name: "every-tool",
      dependencies: [
        "hc-log", "hc-drive", "registry-admin", "ab-linearize", "hdb-view", "rpc-serve", "rpc-call", "dht-node",
      ], path: "Sources/Tools/Shared/every-tool", swiftSettings: settings),

    // What tests share.
    .target(
      name: "TestSupport", dependencies: ["JSON", "CompactEncoding"], path: "Tests/Support/TestSupport",
      swiftSettings: settings),
    // Proofs and manifests as the vectors write them.
    .target(
      name: "HypercoreTestSupport",
      dependencies: ["TestSupport", "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore"],
      path: "Tests/Support/HypercoreTestSupport", swiftSettings: settings),
    // A disk below SQLite whose power can be cut.
    .target(name: "TestDisk", dependencies: ["CSQLite"], path: "Tests/Support/TestDisk", swiftSettings: settings),
    // Runs one script of Tests/Tools, without a build of all tests.
    .executableTarget(
      name: "run-script", dependencies: ["TestSupport"], path: "Tests/Support/run-script", swiftSettings: settings),
    // A server that callers can be tried against.
    .executableTarget(
      name: "rpc-test-server",
      dependencies: ["CompactEncoding", "HypercoreCrypto", "ProtomuxRPC", "Transport", "Registry", "RegistryNode"],
      path: "Tests/Support/rpc-test-server", swiftSettings: settings),
    .executableTarget(
      name: "store-helper", dependencies: ["Hypercore", "Corestore"], path: "Tests/Support/store-helper",
      swiftSettings: settings),

    // Tests of modules.
    tests("Bytes/Basics"),
    tests("Bytes/ByteCoding"),
    tests("Bytes/JSON"),
    tests("Bytes/CompactEncoding", ["JSON"]),
    tests("Bytes/IndexEncoder", ["JSON", "CompactEncoding"]),
    tests("Bytes/Pipelines"),
    .testTarget(name: "ModelCardTests", dependencies: ["ModelCard"], path: "Tests/ModelCard", swiftSettings: settings),
    tests("Logs/Hypercore", ["HypercoreTestSupport", "JSON", "CompactEncoding", "HypercoreCrypto"]),
    tests("Logs/HypercoreCrypto", ["JSON", "CompactEncoding"]),
    tests(
      "Logs/Corestore",
      [
        systemPackage, "HypercoreTestSupport", "TestDisk", "JSON", "CompactEncoding", "Pipelines", "CSQLite",
        "HypercoreCrypto", "Hypercore", "store-helper",
      ]),
    tests("Logs/HypercoreArchive", ["CompactEncoding", "Hypercore", "Corestore", "store-helper"]),
    tests("Data/Hyperschema", ["JSON", "CompactEncoding"]),
    tests("Data/Hyperdispatch", ["JSON", "CompactEncoding", "Hyperschema"]),
    tests(
      "Data/HyperDB", ["JSON", "CompactEncoding", "IndexEncoder", "Hypercore", "Corestore", "Hyperbee", "Hyperschema"]),
    tests(
      "Data/Hyperdrive",
      [
        "HypercoreTestSupport", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperbee",
      ]),
    tests("Data/Hyperbee", ["JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore"]),
    tests("Order/GraphDrawing", ["JSON", "CompactEncoding", "HypercoreCrypto", "Autobase", "AutobaseClassic"]),
    tests(
      "Order/Autobase",
      ["JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee", "AutobaseOrder"]),
    tests(
      "Order/AutobaseClassic",
      ["TestDisk", "JSON", "CompactEncoding", "Hypercore", "Corestore", "Hyperbee", "Autobase"]),
    tests("Network/HTTP", ["Transport"]),
    tests("Network/UDX", ["JSON", "CompactEncoding"]),
    tests("Network/Protomux", ["JSON", "CompactEncoding"]),
    tests(
      "Network/Transport",
      [
        "CompactEncoding", "HypercoreCrypto", "DHTRPC", "HyperDHT", "Protomux", "ProtomuxRPC", nioCore, nioPosix,
        logging,
      ]),
    tests("Network/StoreNode", ["CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Transport"]),
    tests("Network/HyperDHT", ["JSON", "CompactEncoding", "HypercoreCrypto", "DHTRPC", "UDX"]),
    tests("Network/Hyperswarm", ["JSON", "ByteCoding", "HypercoreCrypto", "HyperDHT", "SimulationKit"]),
    tests("Network/ProtomuxRPC", ["JSON", "CompactEncoding", "HypercoreCrypto", "Protomux"]),
    tests("Network/DHTRPC", ["JSON", "CompactEncoding"]),
    tests(
      "Network/Replication",
      [
        "HypercoreTestSupport", "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore",
        "AutobaseClassic", "Protomux",
      ]),
    tests(
      "Service/RegistryHTTP",
      [
        "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Registry", "RegistryNode",
        "HTTP",
      ]),
    tests("Service/QueryIndex"),
    tests(
      "Service/Registry",
      [
        "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Hyperschema", "Hyperdispatch", "HyperDB",
        "Autobase",
      ]),
    tests(
      "Service/RegistryNode",
      [
        "TestDisk", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Protomux",
        "Replication", "Registry", "RegistryToolKit", "JSON", "HTTP", "RegistryHTTP", "NodeAdmin",
      ]),
    tests("Service/DatabaseNode"),
    tests("Service/VerifiedReader", ["DatabaseNode", "Models"]),
    tests("Service/HubProtocol", ["ModelCard", "Upstream"]),
    tests("Tools/Shared/ToolKit", ["JSON", "CompactEncoding", "HypercoreCrypto", "RecordStream"]),
    tests("Tools/Shared/ReplicationToolKit", ["ByteCoding", "Replication"]),
    tests(
      "Tools/Shared/ApplyProgram",
      ["JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Autobase"]),
    .testTarget(
      name: "RPCCallTests", dependencies: ["TestSupport", "JSON", "ProtomuxRPC", "ToolKit", "Tables", "rpc-call"],
      path: "Tests/Tools/Parts/rpc-call", swiftSettings: settings),
    .testTarget(
      name: "DHTNodeToolTests", dependencies: ["ByteCoding", "DHTRPC", "ToolKit", "TransportToolKit", "dht-node"],
      path: "Tests/Tools/Parts/dht-node", swiftSettings: settings),
    .testTarget(
      name: "RegistryAdminToolTests",
      dependencies: ["ByteCoding", "HypercoreCrypto", "RegistryNode", "ToolKit", "registry-admin", argumentParser],
      path: "Tests/Tools/Parts/registry-admin", swiftSettings: settings),

    // Tests of the whole.
    // The benchmarks; `scripts/bench` builds them as the tools are built.
    .systemLibrary(name: "CLimits", path: "Tests/Benchmarks/CLimits", pkgConfig: "sqlite3"),
    .executableTarget(
      name: "bench",
      dependencies: [
        "CLimits", "Hypercore", "HypercoreCrypto", "CompactEncoding", "Autobase", "AutobaseClassic", "Corestore",
        "GraphDrawing", "HypercoreArchive", "Hyperbee", "HyperDB", "JSON", "ProtomuxRPC", "Registry", "Replication",
        "Transport", "UDX",
      ], path: "Tests/Benchmarks/bench", swiftSettings: settings),
    // Every decoder with what must hold for any input, for the tests and for the fuzzers; see docs/internals/fuzzing.md.
    .target(
      name: "FuzzTargets",
      dependencies: [
        "TestSupport", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB", "Autobase", "AutobaseClassic", "HypercoreArchive",
        "Protomux", "ProtomuxRPC", "Replication", "Registry", "ToolKit", "RecordStream", "ApplyProgram",
        "DHTRPC", "UDX", "HyperDHT", "HubProtocol", "ModelCard", "RegistryNode",
      ], path: "Tests/Fuzz/FuzzTargets", swiftSettings: settings),
    .testTarget(
      name: "FuzzTests", dependencies: ["TestSupport", "CompactEncoding", "FuzzTargets"], path: "Tests/Fuzz/KeptInputs",
      swiftSettings: settings),
    // A cluster in one process, with a virtual clock, network and disks; see docs/internals/simulation.md.
    .target(
      name: "SimulationKit",
      dependencies: [
        "TestSupport", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Protomux",
        "Replication", "Registry", "RegistryNode", "UDX", "DHTRPC", "HyperDHT", "Hyperswarm", "Hyperdrive", "JSON",
        "RegistryClient", "NodeAdmin", "Conflicts",
      ], path: "Tests/Simulation/SimulationKit", swiftSettings: settings),
    .executableTarget(
      name: "simulate", dependencies: ["SimulationKit"], path: "Tests/Simulation/simulate", swiftSettings: settings),
    .testTarget(
      name: "SimulationTests", dependencies: ["SimulationKit"], path: "Tests/Simulation/Worlds", swiftSettings: settings
    ),
    // Runs the built tools; the modules make what they work on.
    .testTarget(
      name: "ToolsTests",
      dependencies: [
        "TestSupport", "JSON", "ByteCoding", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase",
        "AutobaseClassic", "Protomux", "ProtomuxRPC", "DHTRPC", "HyperDHT", "Replication", "Transport", "Registry",
        "RegistryNode", "RegistryClient", "DatabaseNode", "HTTP", "HubProtocol", "RegistryHTTP",
      ], path: "Tests/Tools/Processes", swiftSettings: settings),
    // The examples of docs/reference/formats, and what comments cite of it.
    .testTarget(
      name: "FormatsTests",
      dependencies: [
        "TestSupport", "HypercoreTestSupport", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto",
        "Hypercore", "Corestore", "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB", "Hyperdrive", "Autobase",
        "AutobaseClassic", "UDX", "DHTRPC", "HyperDHT", "Protomux", "ProtomuxRPC", "Replication", "Registry",
        "RegistryNode",
      ], path: "Tests/Formats", swiftSettings: settings),
    // What released versions have stored, opened as from another package; see Tests/Released/README.md.
    .testTarget(
      name: "ReleasedTests", dependencies: ["TestSupport", "DatabaseNode"], path: "Tests/Released",
      exclude: [
        "5c7c3a2", "e2594789", "3169d0c4", "6f2da5c6", "93b84b70", "0ee1793e", "ad188d05", "fce5f8db", "all",
        "README.md",
        "functions", "record",
      ],
      packageAccess: false, swiftSettings: settings),
  ],
  swiftLanguageModes: [.v6]
)

if let chosenTests {
  package.targets.removeAll { target in target.type == .test && !chosenTests.contains(target.name) }
}

// SwiftPM compiles a module again only when one that it names has changed. But its code also depends on the layout of types
// further down, and crashes if it keeps an old one. So each target gets all that its dependencies have.
do {
  func name(of dependency: Target.Dependency) -> String {
    switch dependency {
    case .byNameItem(let name, _), .targetItem(let name, _), .productItem(let name, _, _, _): name
    @unknown default: "\(dependency)"
    }
  }
  let named = Dictionary(uniqueKeysWithValues: package.targets.map { ($0.name, $0.dependencies) })
  for target in package.targets {
    var seen = Set(target.dependencies.map(name))
    var next = 0
    while next < target.dependencies.count {
      let further = named[name(of: target.dependencies[next]), default: []]
      target.dependencies += further.filter { seen.insert(name(of: $0)).inserted }
      next += 1
    }
  }
}

// swift-tools-version: 6.2
import PackageDescription

/// Language features on for every target: explicit `any`, imports internal unless said otherwise, members visible
/// only through the module that is imported, and lifetime annotations for readers that borrow their bytes.
let settings: [SwiftSetting] = [
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("MemberImportVisibility"),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("InferIsolatedConformances"),
  .enableExperimentalFeature("Lifetimes"),
]

func library(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: name, dependencies: dependencies, swiftSettings: settings)
}

func tests(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .testTarget(
    name: name + "Tests", dependencies: [.byName(name: name), "TestSupport"] + dependencies,
    path: "Tests/" + name, swiftSettings: settings)
}

func tool(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
  .executableTarget(
    name: name,
    dependencies: [
      "ToolKit", .product(name: "ArgumentParser", package: "swift-argument-parser"),
    ] + dependencies,
    swiftSettings: settings)
}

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
    .library(name: "GraphDrawing", targets: ["GraphDrawing"]),
    .library(name: "ProtomuxRPC", targets: ["ProtomuxRPC", "Protomux"]),
    .library(name: "Registry", targets: ["Registry", "JSON"]),
    .library(name: "RegistryNode", targets: ["RegistryNode"]),
    .library(name: "RegistryClient", targets: ["RegistryClient", "Registry"]),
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
  ],
  targets: [
    .systemLibrary(name: "CSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"])]),
    .systemLibrary(name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(name: "CLeafHash"),
    .systemLibrary(name: "CMalloc"),
    .systemLibrary(name: "CStatx"),
    .systemLibrary(name: "CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),

    // Bytes: pure encodings.
    library("ExactText"),
    library("JSON", ["ExactText"]),
    library("ByteCoding"),
    library("DynamicCoding", ["ExactText", "JSON", "ByteCoding"]),
    library("CompactEncoding", ["ByteCoding", "DynamicCoding"]),
    library("IndexEncoder", ["ExactText", "ByteCoding"]),
    library("Pipelines"),

    // Signed logs.
    library("HypercoreCrypto", ["ByteCoding", "CSodium", "CLeafHash"]),
    library("Hypercore", ["ExactText", "ByteCoding", "HypercoreCrypto"]),
    library("Corestore", ["ByteCoding", "Pipelines", "CSQLite", "CStatx", "HypercoreCrypto", "Hypercore"]),

    // Databases on a log.
    library("Hyperbee", ["JSON", "CompactEncoding", "IndexEncoder", "Hypercore"]),
    library("Hyperschema", ["ExactText", "JSON", "CompactEncoding"]),
    library("Hyperdispatch", ["ExactText", "JSON", "CompactEncoding", "Hyperschema"]),
    library(
      "HyperDB",
      [
        "ExactText", "JSON", "CompactEncoding", "IndexEncoder", "Hypercore", "Hyperbee", "Hyperschema",
      ]),

    library(
      "SchemaJSON", ["ExactText", "JSON", "CompactEncoding", "HypercoreCrypto", "Hyperschema"]),

    // Folders of files.
    library(
      "Hyperdrive",
      ["JSON", "ByteCoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee"]),

    // Many logs, one order.
    library("AutobaseOrder", ["ByteCoding", "HypercoreCrypto", "Hypercore"]),
    library(
      "Autobase",
      [
        "ExactText", "ByteCoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee",
        "AutobaseOrder",
      ]),

    library("AutobaseClassic", ["ByteCoding", "Hypercore", "Autobase"]),

    // Logs and stores in one file.
    library("ZstdFrames", ["Pipelines", "CZstd"]),
    library(
      "StoreBackup",
      [
        "ExactText", "JSON", "ByteCoding", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "ZstdFrames",
      ]),
    library(
      "HypercoreArchive", ["ByteCoding", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "ZstdFrames"]),

    // Orders of nodes as text and pictures.
    library("GraphDrawing", ["ExactText", "ByteCoding", "Autobase", "AutobaseClassic"]),

    // The wire.
    library("UDX", ["ByteCoding"]),
    library("DHTRPC", ["ByteCoding", "HypercoreCrypto"]),
    library("HyperDHT", ["ByteCoding", "HypercoreCrypto", "DHTRPC", "UDX"]),
    library("Hyperswarm", ["ByteCoding"]),
    library("Protomux", ["ByteCoding"]),
    library("ProtomuxRPC", ["ByteCoding", "Protomux"]),
    library("Replication", ["ExactText", "ByteCoding", "HypercoreCrypto", "Hypercore", "Protomux"]),
    library(
      "Transport",
      [
        "ByteCoding", "HypercoreCrypto", "UDX", "DHTRPC", "HyperDHT", "Hyperswarm", "Protomux", "ProtomuxRPC",
        "Replication",
        .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
      ]),

    library(
      "StoreNode", ["ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Replication", "Transport"]),

    // HTTP: messages without sockets, and the sockets.
    library("HTTPMessages", ["ExactText"]),
    library(
      "HTTPTransport",
      [
        "HTTPMessages", "Transport", .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"), .product(name: "NIOHTTP1", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
      ]),

    // The registry and what the tools share.
    library(
      "Registry",
      [
        "JSON", "CompactEncoding", "IndexEncoder", "Hypercore", "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB",
        "Autobase",
      ]),
    library(
      "RegistryNode",
      [
        "JSON", "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Protomux", "Replication",
        "Registry", "Hyperbee", "HyperDB", "Hyperdrive",
      ]),
    library("RegistryClient", ["ByteCoding", "HypercoreCrypto", "ProtomuxRPC", "Transport", "Registry"]),
    library(
      "RegistryHTTP",
      [
        "ExactText", "JSON", "CompactEncoding", "CSodium", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase",
        "HyperDB", "Hyperdrive", "GraphDrawing", "SchemaJSON", "Registry", "RegistryNode", "HTTPMessages",
      ]),
    library(
      "ToolKit",
      [
        "ExactText", "JSON", "ByteCoding", "CMalloc", "CStatx", "HypercoreCrypto",
        .product(name: "ArgumentParser", package: "swift-argument-parser"),
      ]),

    library(
      "RecordStream",
      [
        "JSON", "ByteCoding", "HypercoreCrypto", "ToolKit",
        .product(name: "ArgumentParser", package: "swift-argument-parser"),
      ]),
    library(
      "StoreToolKit",
      [
        "ExactText", "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "HypercoreArchive",
        "ToolKit", "RecordStream", .product(name: "ArgumentParser", package: "swift-argument-parser"),
      ]),
    library(
      "ApplyProgram", ["ExactText", "JSON", "ByteCoding", "HypercoreCrypto", "Hypercore", "Autobase", "ToolKit"]),
    library("RegistryToolKit", ["ByteCoding", "HypercoreCrypto", "RegistryNode", "ToolKit"]),
    library(
      "TransportToolKit",
      [
        "ByteCoding", "HypercoreCrypto", "Transport", "ToolKit", .product(name: "Logging", package: "swift-log"),
        .product(name: "ArgumentParser", package: "swift-argument-parser"),
      ]),
    library(
      "ReplicationToolKit",
      [
        "JSON", "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Protomux", "Replication", "Transport",
        "ToolKit", "StoreToolKit", "TransportToolKit",
        .product(name: "ArgumentParser", package: "swift-argument-parser"),
      ]),
    tool(
      "hc-log",
      [
        "ExactText", "JSON", "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "AutobaseClassic",
        "ZstdFrames", "HypercoreArchive", "Protomux", "Replication", "Transport", "RecordStream", "StoreToolKit",
        "TransportToolKit", "ReplicationToolKit",
      ]),
    tool(
      "hc-drive",
      [
        "ExactText", "JSON", "ByteCoding", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperdrive", "Transport",
        "Registry", "RegistryNode", "StoreToolKit", "RegistryToolKit", "TransportToolKit", "ReplicationToolKit",
      ]),
    tool(
      "registry-admin",
      [
        "ExactText", "JSON", "CompactEncoding", "CSodium", "CSQLite", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperschema", "Hyperdispatch", "HyperDB", "Autobase", "StoreBackup", "Registry", "RegistryNode",
        "StoreToolKit", "RegistryToolKit",
      ]),

    tool(
      "ab-linearize",
      [
        "ExactText", "JSON", "ByteCoding", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase",
        "AutobaseClassic", "HypercoreArchive", "GraphDrawing", "Registry", "RecordStream", "StoreToolKit",
        "ApplyProgram",
      ]),

    tool(
      "hdb-view",
      [
        "ExactText", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee",
        "Hyperschema", "Hyperdispatch", "HyperDB", "Autobase", "Protomux", "Replication", "Transport", "Registry",
        "RegistryNode", "RecordStream", "StoreToolKit", "RegistryToolKit", "TransportToolKit",
      ]),
    tool(
      "rpc-serve",
      [
        "ExactText", "JSON", "ByteCoding", "Pipelines", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase",
        "Protomux", "ProtomuxRPC", "Replication", "Transport", "HTTPMessages", "HTTPTransport", "Registry",
        "RegistryNode", "RegistryHTTP", "StoreToolKit", "RegistryToolKit", "TransportToolKit",
        .product(name: "Logging", package: "swift-log"),
      ]),
    tool(
      "rpc-call",
      [
        "ExactText", "JSON", "CompactEncoding", "Pipelines", "HypercoreCrypto", "Hyperschema", "SchemaJSON",
        "ProtomuxRPC", "Transport", "Registry", "RegistryNode", "TransportToolKit",
      ]),
    tool(
      "dht-node",
      [
        "JSON", "ByteCoding", "HypercoreCrypto", "DHTRPC", "HyperDHT", "Transport", "TransportToolKit",
      ]),

    // `swift build --target every-tool` builds all tools at once.
    .target(
      name: "every-tool",
      dependencies: [
        "hc-log", "hc-drive", "registry-admin", "ab-linearize", "hdb-view", "rpc-serve", "rpc-call", "dht-node",
      ], swiftSettings: settings),

    // Tests.
    .target(
      name: "TestSupport", dependencies: ["JSON", "CompactEncoding"], path: "Tests/TestSupport", swiftSettings: settings
    ),
    // Proofs and manifests as the vectors write them.
    .target(
      name: "HypercoreTestSupport",
      dependencies: ["TestSupport", "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore"],
      path: "Tests/HypercoreTestSupport", swiftSettings: settings),
    // A program that answers `ab-linearize`, without its process.
    .target(
      name: "ApplyTestSupport", dependencies: ["JSON", "ByteCoding", "HypercoreCrypto", "ApplyProgram"],
      path: "Tests/ApplyTestSupport", swiftSettings: settings),
    // A disk below SQLite whose power can be cut.
    .target(name: "TestDisk", dependencies: ["CSQLite"], path: "Tests/TestDisk", swiftSettings: settings),
    tests("ExactText"),
    tests("JSON"),
    // Every decoder with what must hold for any input, for the tests and for the fuzzers; see docs/fuzzing.md.
    .target(
      name: "FuzzTargets",
      dependencies: [
        "TestSupport", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB", "Autobase", "AutobaseClassic", "ZstdFrames",
        "StoreBackup", "HypercoreArchive", "Protomux", "ProtomuxRPC", "Replication", "Registry", "ToolKit",
        "RecordStream", "ApplyProgram", "ApplyTestSupport", "DHTRPC", "UDX", "HyperDHT",
      ], path: "Tests/FuzzTargets", swiftSettings: settings),
    .testTarget(
      name: "FuzzTests", dependencies: ["TestSupport", "FuzzTargets"], path: "Tests/Fuzz", swiftSettings: settings),
    // A cluster in one process, with a virtual clock, network and disks; see docs/simulation.md.
    .target(
      name: "SimulationKit",
      dependencies: [
        "TestSupport", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Protomux",
        "Replication", "Registry", "RegistryNode", "UDX", "DHTRPC", "HyperDHT", "Hyperswarm",
      ], path: "Tests/SimulationKit", swiftSettings: settings),
    .executableTarget(
      name: "simulate", dependencies: ["SimulationKit"], path: "Tests/Simulate", swiftSettings: settings),
    .testTarget(
      name: "SimulationTests", dependencies: ["SimulationKit"], path: "Tests/Simulation", swiftSettings: settings),
    // A server that callers can be tried against.
    .executableTarget(
      name: "rpc-test-server",
      dependencies: ["CompactEncoding", "HypercoreCrypto", "ProtomuxRPC", "Transport", "Registry", "RegistryNode"],
      path: "Tests/TestServer", swiftSettings: settings),
    .testTarget(
      name: "RPCCallTests", dependencies: ["TestSupport", "JSON", "ProtomuxRPC", "ToolKit", "rpc-call"],
      path: "Tests/RPCCall",
      swiftSettings: settings),
    .testTarget(
      name: "DHTNodeToolTests", dependencies: ["ByteCoding", "DHTRPC", "ToolKit", "TransportToolKit", "dht-node"],
      path: "Tests/DHTNodeTool", swiftSettings: settings),
    // Runs the built tools; the modules make what they work on.
    .testTarget(
      name: "ToolsTests",
      dependencies: [
        "TestSupport", "JSON", "ByteCoding", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase",
        "AutobaseClassic", "Protomux", "ProtomuxRPC", "DHTRPC", "HyperDHT", "Transport", "Registry", "RegistryNode",
        "RegistryClient",
      ], path: "Tests/Tools", swiftSettings: settings),
    // The examples of docs/formats, and what comments cite of it.
    .testTarget(
      name: "FormatsTests",
      dependencies: [
        "TestSupport", "HypercoreTestSupport", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto",
        "Hypercore", "Corestore", "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB", "Hyperdrive", "Autobase",
        "AutobaseClassic", "UDX", "DHTRPC", "HyperDHT", "Protomux", "ProtomuxRPC", "Replication", "Registry",
      ], path: "Tests/Formats", swiftSettings: settings),
    // What released versions had and stored, see CONTRIBUTING.md.
    .testTarget(
      name: "ReleasedTests", dependencies: ["TestSupport", "JSON"], path: "Tests/Released",
      exclude: ["5c7c3a2"], swiftSettings: settings),
    tests("HTTPMessages"),
    tests("HTTPTransport", ["HTTPMessages", "Transport"]),
    tests(
      "RegistryHTTP",
      [
        "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Registry", "RegistryNode",
        "HTTPMessages",
      ]),
    tests("ToolKit", ["JSON", "CompactEncoding", "HypercoreCrypto", "RecordStream"]),
    tests("ApplyProgram", ["ApplyTestSupport", "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Autobase"]),
    tests("CompactEncoding", ["JSON"]),
    tests("Hyperschema", ["JSON", "CompactEncoding"]),
    tests(
      "Registry",
      [
        "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Hyperschema", "Hyperdispatch", "HyperDB",
        "Autobase",
      ]),
    tests(
      "RegistryNode",
      [
        "TestDisk", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Autobase", "Protomux",
        "Replication", "Registry", "RegistryToolKit", "JSON", "HTTPMessages", "RegistryHTTP",
      ]),
    tests("Hyperdispatch", ["JSON", "CompactEncoding", "Hyperschema"]),
    tests("Hypercore", ["HypercoreTestSupport", "JSON", "CompactEncoding", "HypercoreCrypto"]),
    tests("GraphDrawing", ["JSON", "CompactEncoding", "HypercoreCrypto", "Autobase", "AutobaseClassic"]),
    tests(
      "Autobase", ["JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Hyperbee", "AutobaseOrder"]),
    tests(
      "AutobaseClassic", ["TestDisk", "JSON", "CompactEncoding", "Hypercore", "Corestore", "Hyperbee", "Autobase"]),
    tests("IndexEncoder", ["JSON", "CompactEncoding"]),
    tests("Pipelines"),
    tests("HyperDB", ["JSON", "CompactEncoding", "IndexEncoder", "Hypercore", "Corestore", "Hyperbee", "Hyperschema"]),
    tests(
      "Hyperdrive",
      [
        "HypercoreTestSupport", "JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore",
        "Hyperbee",
      ]),
    tests("Hyperbee", ["JSON", "CompactEncoding", "IndexEncoder", "HypercoreCrypto", "Hypercore"]),
    tests("HypercoreCrypto", ["JSON", "CompactEncoding"]),
    tests("UDX", ["JSON", "CompactEncoding"]),
    tests("Protomux", ["JSON", "CompactEncoding"]),
    .executableTarget(
      name: "store-helper", dependencies: ["Hypercore", "Corestore"], path: "Tests/StoreHelper", swiftSettings: settings
    ),
    tests(
      "Corestore",
      [
        "HypercoreTestSupport", "TestDisk", "JSON", "CompactEncoding", "Pipelines", "CSQLite", "HypercoreCrypto",
        "Hypercore", "store-helper",
      ]),
    tests("HypercoreArchive", ["CompactEncoding", "Hypercore", "Corestore", "ZstdFrames"]),
    tests("StoreBackup", ["CompactEncoding", "Hypercore", "Corestore", "store-helper"]),
    tests(
      "Transport",
      [
        "CompactEncoding", "HypercoreCrypto", "DHTRPC", "HyperDHT", "Protomux", "ProtomuxRPC",
        .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
      ]),
    tests("StoreNode", ["CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore", "Transport"]),
    tests("HyperDHT", ["JSON", "CompactEncoding", "HypercoreCrypto", "DHTRPC", "UDX"]),
    tests("Hyperswarm", ["JSON", "ByteCoding", "HypercoreCrypto", "HyperDHT", "SimulationKit"]),
    tests("ProtomuxRPC", ["JSON", "CompactEncoding", "HypercoreCrypto", "Protomux"]),
    tests("DHTRPC", ["JSON", "CompactEncoding"]),
    tests(
      "Replication",
      [
        "HypercoreTestSupport", "JSON", "CompactEncoding", "HypercoreCrypto", "Hypercore", "Corestore",
        "AutobaseClassic", "Protomux",
      ]),
  ],
  swiftLanguageModes: [.v6]
)

if let chosenTests {
  package.targets.removeAll { target in target.type == .test && !chosenTests.contains(target.name) }
}

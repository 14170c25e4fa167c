// The entry point of the tests. Without this file, SwiftPM writes one after a search for XCTest cases. There are none, and
// the search needs an index of all sources, which takes a fifth of the build's time.
import Testing
import XCTest

if CommandLine.arguments.contains("swift-testing") { await Testing.__swiftPMEntryPoint() as Never }
// `swift test` asks XCTest, too.
XCTMain([]) as Never

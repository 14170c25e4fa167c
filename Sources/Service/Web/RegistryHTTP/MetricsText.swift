/// The text format of Prometheus (version 0.0.4). All names begin with `hypertools_`.
struct MetricsText {
  typealias Labels = [(name: String, value: String)]

  private(set) var text = ""

  /// Adds a metric with one value.
  mutating func add(_ name: String, _ help: String, _ value: some BinaryInteger) { add(name, help, [([], value)]) }

  /// Adds a metric with a value for each set of labels.
  mutating func add(_ name: String, _ help: String, _ values: [(Labels, some BinaryInteger)]) {
    let type = name.hasSuffix("_total") ? "counter" : "gauge"
    text += "# HELP hypertools_\(name) \(help)\n# TYPE hypertools_\(name) \(type)\n"
    for (labels, value) in values {
      let list = labels.map { "\($0.name)=\"\(Self.escaped($0.value))\"" }.joined(separator: ",")
      text += "hypertools_\(name)\(list.isEmpty ? "" : "{\(list)}") \(value)\n"
    }
  }

  /// Adds the number of measured times and their sum.
  mutating func add(_ name: String, _ help: String, count: UInt64, milliseconds: UInt64) {
    let rest = "\(milliseconds % 1_000)"
    let seconds = "\(milliseconds / 1_000).\(String(repeating: "0", count: 3 - rest.count))\(rest)"
    text += "# HELP hypertools_\(name) \(help)\n# TYPE hypertools_\(name) summary\n"
    text += "hypertools_\(name)_sum \(seconds)\nhypertools_\(name)_count \(count)\n"
  }

  private static func escaped(_ text: String) -> String {
    var escaped = ""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\\": escaped += "\\\\"
      case "\"": escaped += "\\\""
      case "\n": escaped += "\\n"
      default: escaped.unicodeScalars.append(scalar)
      }
    }
    return escaped
  }
}

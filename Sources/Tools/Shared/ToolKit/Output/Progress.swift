import Synchronization

/// A progress line on stderr. A terminal shows one line, redrawn at most ten times a second and erased at the end.
/// Elsewhere, on request, it prints one line each second and one at the end.
public struct Progress: ~Copyable {
  private let label: String
  private let total: UInt64?
  private let unit: Unit
  private let style: Style
  private let began = Int64(SystemClock.monotonic.milliseconds)
  private var done: UInt64 = 0
  private var nextDrawing: Int64

  package var remark: Remark?

  /// Words at the end of the line.
  package enum Remark {
    case running(String)
    /// Takes the place of the bar and the rate, which say nothing while the work stands still.
    case stalled(String)
  }

  private enum Style { case hidden, redrawn, lines }

  /// What is counted.
  public enum Unit: Sendable { case items, bytes }

  /// Whether a terminal shows a progress line, which the next message must erase.
  private static let isDrawn = Atomic(false)

  /// A progress line for `label`: a bar and the remaining time when the total is known, else a count.
  ///
  /// - Parameter always: whether to print progress even if stderr is not a terminal.
  public init(_ label: String, total: UInt64? = nil, unit: Unit = .items, always: Bool = false) {
    self.label = label
    self.total = total
    self.unit = unit
    let canRedraw = Self.canRedraw
    style = canRedraw ? .redrawn : always ? .lines : .hidden
    nextDrawing = began + (canRedraw ? 200 : 1000)
  }

  /// Whether progress is shown. If not, callers can skip the work of finding the total.
  public static func isShown(always: Bool) -> Bool {
    always || canRedraw
  }

  private static var canRedraw: Bool {
    let options = MessageOptions.ofProcess
    return Terminal.errorIsTerminal && Terminal.colourOrCursorIsKnown && options.form == .text && !options.isQuiet
  }

  deinit {
    if style == .lines, done > 0 { Messages.note(text(at: Int64(SystemClock.monotonic.milliseconds))) }
    Progress.erase()
  }

  public mutating func advance(by count: UInt64 = 1) {
    done += count
    guard style != .hidden else { return }
    let now = Int64(SystemClock.monotonic.milliseconds)
    guard now >= nextDrawing else { return }
    guard style == .redrawn else {
      nextDrawing = now + 1000
      return Messages.note(text(at: now))
    }
    nextDrawing = now + 100
    Progress.isDrawn.store(true, ordering: .relaxed)
    // A line that wraps could not be redrawn. The bar says least, so it goes first.
    let width = max(1, (System.terminalColumns(2) ?? 80) - 1)
    var text = text(at: now)
    if text.count > width, let start = text.firstIndex(of: "["), let end = text[start...].firstIndex(of: " ") {
      text.removeSubrange(start...end)
    }
    var line = "\r\(text.prefix(width))\u{1b}[K"
    _ = line.withUTF8 { System.writeAll(2, UnsafeRawBufferPointer($0)) }
  }

  /// The escape sequence that erases a drawn line, or an empty text.
  static var erasure: String { isDrawn.exchange(false, ordering: .relaxed) ? "\r\u{1b}[K" : "" }

  /// Erases the line, so that other output can take its place. The next step draws the line again.
  static func erase() {
    var text = erasure
    if !text.isEmpty { _ = text.withUTF8 { System.writeAll(2, UnsafeRawBufferPointer($0)) } }
  }

  private func text(at now: Int64) -> String {
    Progress.text(label, done: done, total: total, unit: unit, remark: remark, milliseconds: now - began)
  }

  static func text(
    _ label: String, done: UInt64, total: UInt64?, unit: Unit = .items, remark: Remark? = nil, milliseconds: Int64
  ) -> String {
    func text(_ count: UInt64) -> String { unit == .bytes ? sizeText(count) : "\(count)" }
    var end = ""
    switch remark {
    case .stalled(let words)?: return "\(label) \(text(done))\(total.map { "/" + text($0) } ?? ""), \(words)"
    case .running(let words)?: end = ", " + words
    case nil: break
    }
    let rate = milliseconds > 0 ? UInt64(Double(done) * 1000 / Double(milliseconds)) : 0
    guard let total, total > 0 else { return "\(label) \(text(done)), \(text(rate))/s\(end)" }
    let width = end.isEmpty ? 24 : 16
    let filled = Int(min(Double(done) / Double(total), 1) * Double(width))
    let bar = String(repeating: "#", count: filled) + String(repeating: "-", count: width - filled)
    let left = rate > 0 && done < total ? ", \((total - done) / rate) s left" : ""
    return "\(label) [\(bar)] \(text(done))/\(text(total)), \(text(rate))/s\(left)\(end)"
  }
}

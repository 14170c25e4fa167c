public import ArgumentParser
@_exported public import Basics
@_exported public import Remedies

/// # ToolKit
///
/// Shared code of the tools' main programs, so that all of them behave alike. `hypertools(7)` states the rules for
/// users; this page states them for developers.
///
/// * **Output.** stdout carries data only. ``Output`` buffers it and writes it in large pieces. When an error ends the
///   tool, finished output is written before the error message (``Portion`` ensures this where one step reads many
///   elements). A closed reader ends the tool silently, as SIGPIPE would. Binary data reaches a terminal only on
///   request.
/// * **Messages** go to stderr: `tool: error: …`, `tool: hint: …`, `tool: warning: …` (``Messages``). They begin in
///   lower case, have no full stop, and name what was expected and what was found. A hint says what to do next. Control
///   characters are escaped, since messages may quote untrusted input.
/// * **Exit status.** All tools use one table: ``ExitStatus``. A library error gets its status, text and hint by
///   conforming to ``ToolErrorConvertible``.
/// * **Arguments.** A root command conforms to ``ToolCommand``. Several tools share the option groups ``OutputOptions``
///   and ``StoreLocation``. Values come from the flag, the environment, the configuration file or the default, in that
///   order (``Settings``).
/// * **Input.** ``RecordReader`` splits a stream into records: lines, NUL-terminated, length-prefixed, or the whole
///   stream.
/// * **Streams.** ``StreamRecord`` is one line of `hc-stream(5)`.
/// * **Files** appear complete or not at all: ``AtomicFile``.
/// * **Signals.** The first SIGTERM or SIGINT asks a daemon to finish, the second ends it: ``Signals``.
///
/// The module uses neither Foundation nor `async`, so that a tool starts in milliseconds.
///
/// The root command of a tool. Marked `@main`, it parses the arguments, runs the chosen command, and ends the process
/// with a status of ``ExitStatus``.
public protocol ToolCommand: ParsableCommand {}

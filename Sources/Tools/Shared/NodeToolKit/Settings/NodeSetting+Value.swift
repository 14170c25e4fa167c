import ArgumentParser

extension NodeSetting {
  /// What follows an option's name, and the property of ``NodeSettings`` that gets it.
  package struct Value: Sendable {
    typealias Property<Type> = any WritableKeyPath<NodeSettings, Type> & Sendable

    package enum Kind: Equatable, Sendable {
      /// The option has no value.
      case flag
      case text
      case choice([String])
      case file
      case folder
      case address
      /// `KEY@ADDRESS`, or a list of those.
      case server
      /// A shell command.
      case command
      /// `METHOD=COMMAND`.
      case method
      /// The name of another option, with or without its dashes.
      case option
    }

    /// A text that the type of a value refuses without a reason.
    struct Invalid: Error {}

    package let kind: Kind
    /// The placeholder in the help.
    var name = ""
    var isRepeatable = false
    var assign: @Sendable (String, inout NodeSettings) throws -> Void = { _, _ in }

    static func flag(_ property: Property<Bool>) -> Self {
      Self(kind: .flag) { _, settings in settings[keyPath: property] = true }
    }

    static func file(_ property: Property<String?>) -> Self { one("file", property, .file) }

    static func one<Type>(
      _ name: String, _ property: Property<Type?>, _ kind: Kind = .text,
      parse: @escaping @Sendable (String) throws -> Type
    ) -> Self {
      Self(kind: kind, name: name) { text, settings in settings[keyPath: property] = try parse(text) }
    }

    static func many<Type>(
      _ name: String, _ property: Property<[Type]>, _ kind: Kind = .text,
      parse: @escaping @Sendable (String) throws -> Type
    ) -> Self {
      Self(kind: kind, name: name, isRepeatable: true) { text, settings in
        settings[keyPath: property].append(try parse(text))
      }
    }

    static func one<Type: ExpressibleByArgument>(
      _ name: String, _ property: Property<Type?>, _ kind: Kind = .text
    )
      -> Self
    {
      one(name, property, kind) { try parsed($0) }
    }

    static func many<Type: ExpressibleByArgument>(
      _ name: String, _ property: Property<[Type]>, _ kind: Kind = .text
    )
      -> Self
    {
      many(name, property, kind) { try parsed($0) }
    }

    private static func parsed<Type: ExpressibleByArgument>(_ text: String) throws -> Type {
      if let value = Type(argument: text) { return value }
      guard !Type.allValueStrings.isEmpty else { throw Invalid() }
      throw ValidationError("give " + Type.allValueStrings.joined(separator: " or "))
    }
  }
}

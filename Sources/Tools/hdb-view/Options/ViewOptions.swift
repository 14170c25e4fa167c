import ArgumentParser
import RegistryCalls
import SchemaToolKit
import StoreToolKit
import TransportToolKit

struct ViewOptions: ParsableArguments {
  @Option(
    name: .customLong("view"),
    help: ArgumentHelp(
      "The log that holds the records (default: the view of the store's database).", valueName: "name|key"))
  var view: LogReference?

  @Option(
    name: .customLong("spec"),
    help: ArgumentHelp("The folder with schema.json and db.json (default: the schema in the view).", valueName: "dir"),
    completion: .directory)
  var spec: String?

  @OptionGroup var hyperschema: HyperschemaOption
  @OptionGroup var encryption: EncryptionOptions

  /// The registry that `--base` names, unless that only serves to decrypt.
  var registry: BaseOptions? {
    (encryption.file == nil || view == nil) && encryption.registry.base != nil ? encryption.registry : nil
  }

  func validate() throws {
    if registry != nil, view != nil {
      throw ValidationError("--base and --view cannot be combined, because the base key already determines the view")
    }
    try hyperschema.validate(folder: spec, option: "--spec")
  }
}

struct VersionOptions: ParsableArguments {
  @Option(
    name: .customLong("at"),
    help: ArgumentHelp("Read an earlier state: give a length of the view, or the word signed.", valueName: "length"))
  private var length: LengthArgument?

  @Option(
    name: .customLong("consistency"),
    help: ArgumentHelp(
      "The state to read: current (default), local, signed (default of watch) or fresh.", valueName: "kind"),
    completion: .list(Consistency.all.map(\.description)), transform: Consistency.init(named:))
  var consistency: Consistency?

  var isSigned: Bool { consistency == .signed || consistency == .fresh }
  var at: LengthArgument? { isSigned ? .signed : length }

  func validate() throws {
    if length != nil, isSigned {
      throw ValidationError(
        "--at cannot be combined with --consistency signed or fresh, because both choose the state to read")
    }
  }
}

/// A length of a view on the command line: a number, or `signed` for the length that a quorum of indexers signed.
enum LengthArgument: ExpressibleByArgument, Hashable {
  case number(UInt64)
  case signed

  var isNumber: Bool { self != .signed }

  init?(argument: String) {
    if argument == "signed" {
      self = .signed
    } else if argument.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let number = UInt64(argument) {
      self = .number(number)
    } else {
      return nil
    }
  }
}

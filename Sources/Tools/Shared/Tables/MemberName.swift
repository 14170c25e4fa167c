import ByteCoding
import ToolKit

/// The name of a column or of a JSON member as a user wrote it, and the member of the request that it stands for.
///
/// A put replaces the whole entry, so a name that is not understood erases what was stored. Letter case, white space,
/// invisible characters, hyphens, underscores and dots therefore do not matter, and a plain slip is taken as meant.
package struct MemberName {
  package enum Meaning {
    case member(RequestField)
    /// The name is misspelled, and no other one stands for this member.
    case slip(RequestField)
    /// Another name stands for the member that has this name.
    case repeats(String)
    /// With the missing member that it resembles, if any.
    case unknown(near: String?)
  }

  package let text: String
  package var meaning = Meaning.unknown(near: nil)

  package var field: RequestField? {
    switch meaning {
    case .member(let field), .slip(let field): field
    case .repeats, .unknown: nil
    }
  }

  /// What to tell the user; nil when the name is right.
  ///
  /// - Parameter kind: "column" or "field".
  package func remark(_ kind: String) -> String? {
    let subject = "the \(kind) \"\(text.prefix(100))\""
    return switch meaning {
    case .member: nil
    case .slip(let field): "\(subject) is assumed to be a misspelling of \(field.name)"
    case .repeats(let name): "\(subject) is ignored, because it duplicates another \(kind): both set the field \(name)"
    case .unknown(let near): "\(subject) is ignored" + (near.map { "; did you mean \($0)?" } ?? "")
    }
  }

  /// Why a value under this name must not be ignored; nil unless the name resembles a member that has no value.
  package func doubt(_ kind: String) -> String? {
    guard case .unknown(let near?) = meaning else { return nil }
    return "the \(kind) \"\(text.prefix(100))\" matches no field, so its value would be lost; did you mean \(near)?"
  }

  /// Reads the names of a header or an object. Each member goes to the name that fits it best.
  package static func match(_ texts: [String], to fields: [RequestField]) -> [MemberName] {
    var names = texts.map { MemberName(text: $0) }
    let words = texts.map(plain)
    var missing = fields
    func assign(_ meaning: (RequestField) -> Meaning, where fits: (Int, RequestField) -> Bool) {
      missing.removeAll { field in
        guard let place = names.indices.first(where: { names[$0].field == nil && fits($0, field) }) else {
          return false
        }
        names[place].meaning = meaning(field)
        return true
      }
    }
    assign(Meaning.member) { texts[$0].isExactly($1.name) }
    assign(Meaning.member) { words[$0] == plain($1.name) }
    assign(Meaning.member) { words[$0] == $1.otherName.map(plain) }
    let known = fields.map { plain($0.name) }
    assign(Meaning.slip) { $1.isText && !known.contains(words[$0]) && isSlip(words[$0], of: plain($1.name)) }
    for (place, word) in words.enumerated() where names[place].field == nil {
      names[place].meaning =
        known.firstIndex(of: word).map { .repeats(fields[$0].name) }
        ?? .unknown(near: missing.first { resembles(word, plain($0.name)) }?.name)
    }
    return names
  }

  private static func plain(_ name: String) -> String {
    var scalars = name.lowercased().unicodeScalars
    scalars.removeAll {
      // The name of a field can have no dot and no backslash.
      "-_.\\".unicodeScalars.contains($0) || $0.properties.isWhitespace || $0.properties.isDefaultIgnorableCodePoint
    }
    return String(scalars)
  }

  /// Whether a word is the plural of a name, or one letter away from it. A letter that the name lacks may make another
  /// word, as in "owned", and so may any change to a short name.
  private static func isSlip(_ word: String, of name: String) -> Bool {
    guard name.count > 3 else { return false }
    return word == name + "s"
      || word.allSatisfy { name.contains($0) } && Spelling.distance(Array(word.utf8), Array(name.utf8)) == 1
  }

  private static func resembles(_ word: String, _ name: String) -> Bool {
    if Spelling.nearest(to: word, in: [name]) != nil { return true }
    let (short, long) = word.count < name.count ? (word, name) : (name, word)
    return short.count > 2 && long.indices.contains { long[$0...].hasPrefix(short) }
  }
}

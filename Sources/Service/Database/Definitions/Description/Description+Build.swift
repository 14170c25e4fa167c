import Hyperschema

extension Description {
  /// Builds the next version of `previous`. Applies the stages one after another if there is no previous version, or
  /// if the first stages produce exactly that version. Otherwise applies the whole description at once.
  ///
  /// - Throws: ``DescriptionError``.
  package func build(after previous: Specification?) throws -> Specification {
    let specification: Specification
    if let previous {
      specification = try continued(from: previous) ?? build(whole, after: previous)
    } else {
      var builder = SpecificationBuilder(after: Specification(), self)
      for stage in stages { try Self.add(stage, to: &builder, isEvolution: false) }
      specification = builder.specification
    }
    do { try specification.link() } catch { throw Self.refusal("\(error)", isEvolution: previous != nil) }
    return specification
  }

  /// The result of all stages if the first ones produce `previous`, otherwise nil.
  private func continued(from previous: Specification) throws -> Specification? {
    guard stages.count > 1 else { return nil }
    var isKnown = false
    var builder = SpecificationBuilder(after: Specification(), self)
    for stage in stages {
      guard isKnown || builder.specification.schema.version <= previous.schema.version else { return nil }
      do {
        try Self.add(stage, to: &builder, isEvolution: isKnown)
      } catch  where !isKnown {
        // The stages may be invalid by themselves, but still valid on top of `previous`.
        return nil
      }
      isKnown = isKnown || builder.specification.isSame(as: previous)
    }
    return isKnown ? builder.specification : nil
  }

  func build(_ stage: Stage, after previous: Specification, isEvolution: Bool = true) throws -> Specification {
    var builder = SpecificationBuilder(after: previous, self)
    try Self.add(stage, to: &builder, isEvolution: isEvolution)
    return builder.specification
  }

  private static func add(_ stage: Stage, to builder: inout SpecificationBuilder, isEvolution: Bool) throws {
    do { try builder.add(stage) } catch let error as DescriptionError { throw error } catch {
      throw refusal("\(error)", isEvolution: isEvolution)
    }
  }

  static func refusal(_ text: String, isEvolution: Bool) -> DescriptionError {
    if !isEvolution { return DescriptionError(.invalid, "the schema is not valid: \(text)") }
    return DescriptionError(.incompatible, text, hint: Evolution.advice)
  }
}

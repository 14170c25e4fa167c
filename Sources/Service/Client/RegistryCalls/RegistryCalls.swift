// # RegistryCalls
//
// What a caller must know of a registry: its methods (``RegistryMethod``), their types as Swift structures and as a
// schema (``RegistrySpecification``), and the rights that they need. A program that only calls links neither the engine
// nor a store. `Registry` re-exports this module.

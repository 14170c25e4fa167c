// Programs import `RegistryNode` alone, and get the modules that it is built from.
@_exported public import ModelReplicas
@_exported public import NodeCore

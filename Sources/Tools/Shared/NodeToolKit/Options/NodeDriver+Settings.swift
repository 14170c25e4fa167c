package import RegistryNode
import RegistryToolKit
import ToolKit

extension NodeDriver.Settings {
  /// The settings that all tools begin with.
  package static var forTool: Self {
    var settings = Self()
    settings.cards = .scaled
    settings.name = .host
    settings.copies.paceMilliseconds = 2
    settings.copies.restMilliseconds = TimeScale.scaled(settings.copies.restMilliseconds)
    settings.software = "hypertools \(Version.current)"
    return settings
  }
}

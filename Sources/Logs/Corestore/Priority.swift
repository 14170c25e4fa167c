internal import Glibc

package enum Priority {
  /// Lets the system run all other threads before this one.
  package static func giveWay() { _ = nice(15) }
}

/// # TransportToolKit
///
/// Shared by the tools that use the network: naming servers on the command line, and waiting on the main thread for the
/// thread of the connections.

/// # NodeToolKit
///
/// Runs a node, or one of its stages, as a process: `rpc-serve`, `hc-log replicate --base` and `ab-linearize follow`
/// share it. ``NodeHost`` connects the driver of the node with an event loop, and ``Daemon`` starts and ends that loop.
enum NodeToolKit {}

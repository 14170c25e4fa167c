/// # RegistryHTTP
///
/// The HTTP interface of a registry node, without sockets: a ``Router`` turns a request into a ``Step``. A step is the
/// answer, or a question to the node with a function that turns its result into the next step. So the server asks the
/// node in the same batches as for all other calls, and a question can wait for another process or for blocks.
///
/// | path | methods | |
/// |---|---|---|
/// | `/` | GET | the page ``Page`` |
/// | `/entries` | GET | entries, filtered, page by page |
/// | `/entries/NAME` | GET PUT DELETE | one entry |
/// | `/entries/NAME/history` | GET | its changes |
/// | `/drives/KEY` | GET | the files of its drive |
/// | `/changes` | GET | all changes as they happen, as server-sent events |
/// | `/status`, `/health`, `/ready`, `/metrics` | GET | the node, for people, load balancers and Prometheus |
/// | `/peers` | GET | what the other nodes wait for |
/// | `/graph` | GET | the newest entries of all logs, as a drawing |
/// | `/calls/METHOD` | POST | any method of the registry, or of a command |
///
/// ``Access`` decides what a client may do. It also keeps pages of other origins from using the server through the
/// browser of a user who can reach it. Behind a proxy, all paths may stand below that of a ``PublicAddress``.
///
/// A **state** of the view is written `LENGTH-HASH`: its length, and the first 16 digits of the hash of its Merkle tree.
/// It is the `ETag` of lists, and the parameter `at` takes it.

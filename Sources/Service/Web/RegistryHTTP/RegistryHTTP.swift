/// # RegistryHTTP
///
/// The HTTP interface of a node, without sockets: a ``Router`` turns a request into a ``Step``. A step is the
/// answer, or a question to the node with a function that turns its result into the next step. So the server asks the
/// node in the same batches as for all other calls, and a question can wait for another process or for blocks.
///
/// | path | methods | |
/// |---|---|---|
/// | `/` | GET | the page ``Page`` |
/// | `/schema` | GET | the definition, from which the paths of records follow: see ``Resource`` |
/// | `/openapi.json` | GET | the paths of records and calls, for generators of clients: see ``APIDescription`` |
/// | `/COLLECTION` | GET | records, filtered, page by page; or their number or values: see ``ListKind`` |
/// | `/COLLECTION/KEY` | GET PUT PATCH DELETE | one record |
/// | `/COLLECTION/KEY/history` | GET | its changes |
/// | `/write` | POST | several changes, all or none |
/// | `/outcome/WRITER/LENGTH` | GET | whether a write has held |
/// | `/entries…`, `/drives/KEY` | | in the registry: see ``EntryPaths`` |
/// | `/changes` | GET | all changes as they happen, as server-sent events |
/// | `/status`, `/health`, `/ready`, `/metrics` | GET | the node, for people, load balancers and Prometheus |
/// | `/peers` | GET | what the other nodes wait for |
/// | `/graph` | GET | the newest entries of all logs, as a drawing |
/// | `/calls/METHOD` | POST | any method of the node, or of a command |
///
/// ``Access`` decides what a client may do. It also keeps pages of other origins from using the server through the
/// browser of a user who can reach it. Behind a proxy, all paths may stand below that of a ``PublicAddress``.
///
/// A **state** of the view is written `LENGTH-HASH`: its length, and the first 16 digits of the hash of its Merkle tree.
/// It is the `ETag` of lists, and the parameter `at` takes it.

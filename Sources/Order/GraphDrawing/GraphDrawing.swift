/// Draws the order of a base's nodes, the entries of its logs: one line per node and one lane per writer. The output is
/// text, SVG or the language of Graphviz.
///
/// Drawing has three steps, which can be used separately:
///
/// 1. A ``GraphSource`` is an order of nodes: that of a base with indexers, or the causal order of classic inputs. It
///    provides each node, its references and its position. Nodes are copied only when they are drawn.
/// 2. A ``GraphSelection`` selects the positions to show: a whole range, or the most informative nodes of a long one,
///    with the nodes between them folded. Source and selection together make an ``OrderGraph``.
/// 3. ``GraphText``, ``GraphVector`` and ``GraphDot`` draw the graph and write it line by line.
///
/// Data from other writers is shown only through ``DisplayText``, which escapes control characters.
public enum GraphDrawing {}

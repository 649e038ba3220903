using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Watches;

/// <summary>Finds the ranges that contain a key, without looking at the others.</summary>
/// <remarks>
/// An interval tree: a treap ordered by the start of each range, in which every node knows the greatest end below it.
/// Priorities are hashes of the items' numbers, so that the same calls always build the same tree.
/// </remarks>
internal sealed class RangeIndex<TItem>
{
    private Node? _root;

    /// <summary>The total number of tree nodes that all searches have visited.</summary>
    public long Visits { get; private set; }

    /// <param name="number">A number that no other item in the index has.</param>
    public void Add(KeyRange range, long number, TItem item) => _root = Add(_root, new Node(range, number, item));

    /// <summary>Removes an item, given the range and the number with which it was added.</summary>
    public void Remove(KeyRange range, long number) => _root = Remove(_root, range, number);

    /// <summary>Adds every item whose range contains the key to <paramref name="found"/>.</summary>
    public void Find(Key key, List<TItem> found) => Find(_root, key, found);

    private void Find(Node? node, Key key, List<TItem> found)
    {
        for (; node is not null && (node.GreatestEnd is not { } end || key < end); node = node.Right)
        {
            Visits++;
            Find(node.Left, key, found);
            if (node.Range.From > key)
            {
                return;
            }

            if (node.Range.Contains(key))
            {
                found.Add(node.Item);
            }
        }
    }

    private static Node Add(Node? node, Node added)
    {
        if (node is null)
        {
            return added;
        }

        if (node.CompareTo(added.Range, added.Number) > 0)
        {
            var left = Add(node.Left, added);
            return left.Priority > node.Priority
                ? left.With(left.Left, node.With(left.Right, node.Right))
                : node.With(left, node.Right);
        }

        var right = Add(node.Right, added);
        return right.Priority > node.Priority
            ? right.With(node.With(node.Left, right.Left), right.Right)
            : node.With(node.Left, right);
    }

    private static Node? Remove(Node? node, KeyRange range, long number) => node?.CompareTo(range, number) switch
    {
        null => null,
        0 => Join(node!.Left, node.Right),
        > 0 => node!.With(Remove(node.Left, range, number), node.Right),
        _ => node!.With(node.Left, Remove(node.Right, range, number)),
    };

    private static Node? Join(Node? left, Node? right)
    {
        if (left is null || right is null)
        {
            return left ?? right;
        }

        return left.Priority > right.Priority
            ? left.With(left.Left, Join(left.Right, right))
            : right.With(Join(left, right.Left), right.Right);
    }

    private sealed class Node(KeyRange range, long number, TItem item)
    {
        public KeyRange Range { get; } = range;

        public long Number { get; } = number;

        public TItem Item => item;

        public ulong Priority { get; } = Scramble((ulong)number);

        public Node? Left { get; private set; }

        public Node? Right { get; private set; }

        /// <summary>The greatest end of any range in this subtree, or null if one of them is unbounded.</summary>
        public Key? GreatestEnd { get; private set; } = range.To;

        public int CompareTo(KeyRange other, long otherNumber)
        {
            var order = Nullable.Compare(Range.From, other.From);
            return order != 0 ? order : Number.CompareTo(otherNumber);
        }

        /// <summary>Replaces the node's children.</summary>
        public Node With(Node? left, Node? right)
        {
            (Left, Right) = (left, right);
            GreatestEnd = Greater(Greater(Range.To, left), right);
            return this;
        }

        private static Key? Greater(Key? end, Node? child) =>
            child is null || end is null || child.GreatestEnd <= end ? end : child.GreatestEnd;

        private static ulong Scramble(ulong value)
        {
            const ulong GoldenRatio = 0x9E3779B97F4A7C15;
            value = unchecked(value * GoldenRatio);
            value = unchecked((value ^ (value >> 32)) * GoldenRatio);
            return value ^ (value >> 29);
        }
    }
}

using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Core.Meta;

/// <summary>
/// An administrative operation that was submitted to the cluster, with its progress. Operations run one at a time in
/// the order of submission, except that a <see cref="Drain"/> runs alongside the others.
/// </summary>
/// <param name="Id">The id with which it was submitted.</param>
/// <param name="Body">What the operation does.</param>
/// <param name="Formed">The groups that were created for it so far, in the order of the request.</param>
/// <param name="Outcome">Whether it is pending, done or refused.</param>
public sealed record Operation(RequestId Id, OperationBody Body, ImmutableArray<GroupId> Formed, OperationOutcome Outcome)
{
    public bool IsPending => Outcome is OperationPending;
}

/// <summary>
/// The base type of the administrative operations: <see cref="Join"/>, <see cref="JoinAuto"/>, <see cref="Leave"/>,
/// <see cref="Move"/>, <see cref="Drain"/> and <see cref="Cancel"/>.
/// </summary>
public abstract record OperationBody
{
    private protected OperationBody()
    {
    }

    /// <summary>The number of groups that the operation creates.</summary>
    public virtual int GroupsToForm => 0;

    /// <summary>A list was never set, or a node has no name: nobody can have meant it.</summary>
    internal bool IsIncomplete => this switch
    {
        Join join => join.Groups.IsDefault || join.Groups.Any(AreUnnamed),
        Leave leave => leave.Groups.IsDefault,
        Drain drain => AreUnnamed(drain.Nodes),
        _ => false,
    };

    /// <summary>
    /// Returns true if both operations ask for the same change. Unlike <c>Equals</c>, it compares the contents of their
    /// lists.
    /// </summary>
    public bool IsSameAs(OperationBody other) => (this, other) switch
    {
        (Join one, Join two) => one.Groups.Length == two.Groups.Length && one.Groups.Zip(two.Groups).All(nodes => nodes.First.SequenceEqual(nodes.Second)),
        (Leave one, Leave two) => one.Groups.SequenceEqual(two.Groups),
        (Drain one, Drain two) => one.Nodes.SequenceEqual(two.Nodes) && one.Retirement == two.Retirement,
        _ => Equals(other),
    };

    private static bool AreUnnamed(ImmutableArray<NodeName> nodes) => nodes.IsDefault || nodes.Any(node => node.Value is null);
}

/// <summary>Creates new groups on the given nodes, and moves a share of the shards to them.</summary>
/// <param name="Groups">For each new group, the nodes of its replicas. The first node is the preferred leader.</param>
public sealed record Join(ImmutableArray<ImmutableArray<NodeName>> Groups) : OperationBody
{
    public override int GroupsToForm => Groups.Length;
}

/// <summary>Creates new groups on nodes that the cluster chooses, and moves a share of the shards to them.</summary>
/// <param name="Groups">The number of groups to create.</param>
/// <param name="Replicas">The number of replicas in each group.</param>
public sealed record JoinAuto(int Groups, int Replicas) : OperationBody
{
    public override int GroupsToForm => Groups;
}

/// <summary>
/// Moves all shards from these groups to the remaining ones. Each group is dissolved once it is empty.
/// </summary>
public sealed record Leave(ImmutableArray<GroupId> Groups) : OperationBody;

/// <summary>
/// Moves one shard to another group. It stays there until the next <see cref="Join"/>, <see cref="JoinAuto"/> or
/// <see cref="Leave"/> rebalances the shards. The balancer leaves it alone until then.
/// </summary>
public sealed record Move(ShardId Shard, GroupId To) : OperationBody
{
    /// <summary>Why the cluster's balancer has made this move, or null if an operator has asked for it.</summary>
    public string? Reason { get; internal init; }

    /// <summary>Further shards that the balancer moves to the same group; null if there are none.</summary>
    internal IReadOnlyList<ShardId>? Others { get; init; }
}

/// <summary>
/// Moves all replicas from these nodes to other nodes. Each node leaves the cluster once it is empty, and can then be
/// stopped for good.
/// </summary>
public sealed record Drain(ImmutableArray<NodeName> Nodes) : OperationBody
{
    /// <summary>Why the cluster has begun this drain by itself, or null if an operator has asked for it.</summary>
    internal Retirement? Retirement { get; init; }
}

/// <summary>
/// Why the cluster drains a node by itself. Such a drain ends when the node turns out to be running, and the node can
/// join again with the data directory that it has. The numbers are stored.
/// </summary>
internal enum Retirement
{
    /// <summary>The node is stopping, and its host never comes back.</summary>
    HandsOver = 1,

    /// <summary>The node is away or stopping, and others take its place.</summary>
    IsReplaced = 2,
}

/// <summary>
/// Ends a pending operation at once, with the outcome <see cref="OperationRefused"/>. No shard moves for it, and a node
/// that was being drained stays in the cluster. Replicas that have moved already, or are being copied, do not move back.
/// </summary>
/// <param name="Operation">The id with which the operation was submitted.</param>
public sealed record Cancel(RequestId Operation) : OperationBody;

/// <summary>
/// The state of an <see cref="Operation"/>: <see cref="OperationPending"/>, <see cref="OperationDone"/> or
/// <see cref="OperationRefused"/>.
/// </summary>
public abstract record OperationOutcome
{
    private protected OperationOutcome()
    {
    }
}

/// <summary>The operation is waiting for its turn or is in progress.</summary>
public sealed record OperationPending : OperationOutcome
{
    public static readonly OperationPending Instance = new();
}

/// <summary>The operation has taken effect.</summary>
/// <param name="Number">
/// The configuration that it produced, or the newest one at that time if it did not change the shard map.
/// </param>
public sealed record OperationDone(ConfigNumber Number) : OperationOutcome;

/// <summary>The cluster refused the operation, and moved no shard for it.</summary>
public sealed record OperationRefused(string Reason) : OperationOutcome;

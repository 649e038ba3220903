using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Histories;

/// <summary>A node's description of its history, which it sends whenever it meets another node.</summary>
internal sealed record HistoryReport(History History)
{
    /// <summary>The sender's name and its address for clients. They are only for the operator, and may be empty.
    /// </summary>
    public string Node { get; init; } = "";

    /// <inheritdoc cref="Node"/>
    public string HttpAddress { get; init; } = "";

    /// <summary>The sender's address for other nodes, or empty if the sender does not report it.</summary>
    public string Address { get; init; } = "";

    /// <summary>The sender's clock, in milliseconds since 1970, or null if the sender does not report it.</summary>
    public long? TimeOfDay { get; init; }

    /// <summary>True if the sender's cluster has a majority and serves, as opposed to being a few leftover
    /// nodes.</summary>
    public bool HasMajority { get; init; }

    /// <summary>The names of the cluster's voters, if they are so few that it needs every one. It is empty if there are
    /// more, or if the sender has no replica.</summary>
    public ImmutableArray<string> FewVoters { get; init; } = [];

    /// <summary>The voters without which the sender cannot serve now. If one of them has lost its disk, the sender may
    /// have the only copy of the data, and yet can never have a majority.</summary>
    public ImmutableArray<string> AwaitedVoters => HasMajority ? [] : FewVoters.Remove(Node);

    /// <summary>When the history last acknowledged a write, in milliseconds since 1970, or 0 if none is recorded. It is
    /// only shown to the operator, and affects no decision.</summary>
    public long LastWriteAt { get; init; }

    /// <summary>True if the sender has neither a state of the meta group nor a replica, so that it is compatible with
    /// every history of its cluster.</summary>
    public bool IsBlank { get; init; }

    /// <summary>The choice that was made between this history and another, or null if none was ever needed.</summary>
    public HistoryChoice? Choice { get; init; }

    /// <summary>The node that is registered under the receiver's name in the sender's history, or null if there is
    /// none.</summary>
    /// <remarks>The address counts too, because a recovery may have run on a copy of the receiver's data directory.
    /// </remarks>
    public NameClaim? Member { get; init; }

    /// <summary>True if the report answers a hello, and must not be answered itself.</summary>
    public bool IsAnswer { get; init; }

    public bool IsStopped => Choice is { IsStopped: true };

    /// <exception cref="ArgumentException">The bytes are not a valid report.</exception>
    /// <returns>Null if there are no bytes.</returns>
    public static HistoryReport? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return bytes.IsEmpty ? null : Of(HistoryReportMessage.Parser.ParseFrom(bytes));
        }
        catch (InvalidProtocolBufferException broken)
        {
            throw new ArgumentException("the report on a history cannot be read", nameof(bytes), broken);
        }
    }

    /// <summary>Builds the report that a state of the meta group implies for one receiving node.</summary>
    public static HistoryReport Of(MetaState state, NodeName receiver) =>
        new(History.Of(state)) { Member = MemberOf(state, receiver) };

    public static NameClaim? MemberOf(MetaState? state, NodeName name) =>
        state?.Nodes.GetValueOrDefault(name) is { } node ? new NameClaim(node.Incarnation, node.Address) : null;

    /// <summary>Whether the sender's history has the receiver among its nodes.</summary>
    public bool Names(NodeRecord receiver) => Member == new NameClaim(receiver.Incarnation, receiver.Address);

    public byte[] Encode() => ToMessage().ToByteArray();

    private static HistoryReport Of(HistoryReportMessage message) => new(new History(new Guid(message.Cluster.Span))
    {
        Recoveries = [.. message.Recoveries],
        IsRestored = message.IsRestored,
        Sources = [.. message.Sources.Select(source => new Guid(source.Span))],
    })
    {
        Node = message.Node,
        HttpAddress = message.HttpAddress,
        Address = message.Address,
        TimeOfDay = message.TimeOfDay == 0 ? null : message.TimeOfDay,
        HasMajority = message.HasMajority,
        FewVoters = [.. message.FewVoters],
        LastWriteAt = message.LastWriteAt,
        IsBlank = message.IsBlank,
        Choice = message.Choice is { Other: { } other } choice
            ? new HistoryChoice(Of(other), choice.IsStopped, choice.IsAutomatic, choice.Number)
            : null,
        Member = message.Member.IsEmpty
            ? null
            : new NameClaim(new DirectoryId(new Guid(message.Member.Span)), message.MemberAddress),
        IsAnswer = message.IsAnswer,
    };

    private static ByteString Bytes(Guid id) => ByteString.CopyFrom(id.ToByteArray());

    private HistoryReportMessage ToMessage() => new()
    {
        Cluster = Bytes(History.Cluster),
        Recoveries = { History.Recoveries },
        IsRestored = History.IsRestored,
        Sources = { History.Sources.Select(Bytes) },
        Node = Node,
        HttpAddress = HttpAddress,
        Address = Address,
        TimeOfDay = TimeOfDay ?? 0,
        HasMajority = HasMajority,
        FewVoters = { FewVoters },
        LastWriteAt = LastWriteAt,
        IsBlank = IsBlank,
        Choice = Choice is null ? null : new HistoryChoiceMessage
        {
            Other = Choice.Other.ToMessage(),
            IsStopped = Choice.IsStopped,
            IsAutomatic = Choice.IsAutomatic,
            Number = Choice.Number,
        },
        Member = Member is { } member ? Bytes(member.Incarnation.Value) : ByteString.Empty,
        MemberAddress = Member?.Address ?? "",
        IsAnswer = IsAnswer,
    };
}

/// <summary>Records that a history has stopped in favor of another, or continues in spite of it.</summary>
/// <param name="Other">The other history's report, with its own choice removed.</param>
/// <param name="IsAutomatic">True if <see cref="HistoryRules"/> made the choice, and false if an operator did.</param>
/// <param name="Number">Of two choices by operators, the one with the higher number is the later.</param>
internal sealed record HistoryChoice(HistoryReport Other, bool IsStopped, bool IsAutomatic, long Number)
{
    /// <summary>The history that an operator has rejected in favor of this one, or null if this one has
    /// stopped.</summary>
    public History? Rejected => IsStopped ? null : Other.History;
}

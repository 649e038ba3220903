using Google.Protobuf;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Histories;

/// <summary>What a node says of its history, on whichever way it meets another.</summary>
internal sealed record HistoryReport(History History)
{
    /// <summary>The sender's name and its address for clients. They are only for the operator, and may be empty.
    /// </summary>
    public string Node { get; init; } = "";

    /// <inheritdoc cref="Node"/>
    public string HttpAddress { get; init; } = "";

    /// <summary>The sender's address for other nodes. Empty if it does not say.</summary>
    public string Address { get; init; } = "";

    /// <summary>By the sender's clock, in milliseconds since 1970. Null if it does not say.</summary>
    public long? TimeOfDay { get; init; }

    /// <summary>The sender's cluster serves, and is more than some leftover nodes.</summary>
    public bool HasMajority { get; init; }

    /// <summary>When the history last acknowledged a write, in milliseconds since 1970; 0 if none is recorded. It is
    /// shown to the operator, and decides nothing.</summary>
    public long LastWriteAt { get; init; }

    /// <summary>The sender has neither a state of the meta group nor a replica, so it fits every history of its
    /// cluster.</summary>
    public bool IsBlank { get; init; }

    /// <summary>Null if the history has never had to choose between itself and another.</summary>
    public HistoryChoice? Choice { get; init; }

    /// <summary>The node that the sender's history has under the receiver's name; null if it has none.</summary>
    /// <remarks>The address counts too, because a recovery may have run on a copy of the receiver's data directory.
    /// </remarks>
    public NameClaim? Member { get; init; }

    /// <summary>It answers a hello, and is not answered in turn.</summary>
    public bool IsAnswer { get; init; }

    public bool IsStopped => Choice is { IsStopped: true };

    /// <exception cref="ArgumentException">The bytes are no report.</exception>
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

    /// <summary>What a state of the meta group says of its history to one node.</summary>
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
        LastWriteAt = message.LastWriteAt,
        IsBlank = message.IsBlank,
        Choice = message.Choice is { Other: { } other } choice
            ? new HistoryChoice(Of(other), choice.IsStopped, choice.IsAutomatic, choice.Number)
            : null,
        Member = message.Member.IsEmpty
            ? null
            : new NameClaim(new IncarnationId(new Guid(message.Member.Span)), message.MemberAddress),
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

/// <summary>Whether a history has stopped for another, or goes on in spite of it.</summary>
/// <param name="Other">Without a choice of its own.</param>
/// <param name="IsAutomatic">The rules have decided, and not an operator.</param>
/// <param name="Number">Of two choices by operators, the one with the higher number is the later.</param>
internal sealed record HistoryChoice(HistoryReport Other, bool IsStopped, bool IsAutomatic, long Number)
{
    /// <summary>The history against which an operator has chosen this one; null if this one has stopped.</summary>
    public History? Rejected => IsStopped ? null : Other.History;
}

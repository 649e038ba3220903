using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>What all requests of one type have in common. <see cref="RequestTypes"/> lists them.</summary>
/// <remarks>Codecs, admission, metrics, batches, transactions, hand-off and the HTTP API read this declaration, so
/// that none of them needs a list of requests of its own.</remarks>
/// <param name="Name">Used by metrics and traces, and as the <c>op</c> of an operation in the HTTP API.</param>
/// <param name="Kind">Its number in the log and between nodes; <see cref="RequestKind.None"/> if it has none.</param>
/// <param name="FeatureLevel">The cluster's level from which it may be sent.</param>
/// <param name="Subject">What the request's <see cref="KvRequest.Footprint"/> consists of.</param>
/// <param name="Access">What it does with that. A write whose reply reveals the value also reads.</param>
internal sealed record RequestType(string Name, RequestKind Kind, int FeatureLevel, Subject Subject, Access Access)
{
    public RequestTraits Traits { get; init; }

    /// <summary>Which of its <see cref="Operands"/> a request of this type has.</summary>
    public OperandKinds Takes { get; init; }

    public ReplyShape Gives { get; init; }

    /// <summary>For an operation with a condition: the same operation without one.</summary>
    public RequestType? Unconditional { get; init; }

    /// <summary>If set, <c>skv</c> has a verb with this help text. The operation may take only a value.</summary>
    public string? VerbHelp { get; init; }

    /// <summary>Makes the request from its parts. Only operations have it.</summary>
    public Func<Key, Operands, KvRequest>? Create { get; init; }

    /// <summary>It concerns one key, and so can be part of a batch or a transaction.</summary>
    public bool IsOperation => Subject == Subject.Key;

    /// <summary>Applying it reads the whole stored value, however small the request is.</summary>
    public bool LoadsValue => ReturnsValue || Has(RequestTraits.RewritesValue);

    public bool ReturnsValue => Gives is ReplyShape.Value or ReplyShape.PreviousValue;

    /// <summary>Each declaration exists once.</summary>
    public bool Equals(RequestType? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Kind;

    public bool Has(RequestTraits trait) => (Traits & trait) != 0;

    public bool Has(OperandKinds operand) => (Takes & operand) != 0;
}

/// <summary>Properties of a request type that decide how it is admitted and applied.</summary>
[Flags]
internal enum RequestTraits
{
    None = 0,

    /// <summary>It can be a command in a group's log.</summary>
    Logged = 1,

    /// <summary>It writes the stored value again.</summary>
    RewritesValue = 2,

    /// <summary>It lasts until something happens, so its duration says nothing about the load.</summary>
    Waits = 4,

    /// <summary>Others wait for it, or a lock depends on it, so overload does not hold it back.</summary>
    Urgent = 8,

    /// <summary>It stores no new key or value, so it is accepted when the disks are full.</summary>
    StoresNothing = 16,

    /// <summary>The node collects its reply from several shards.</summary>
    Collects = 32,

    /// <summary>Its value becomes the key's value unchanged, so it can be the last write of an upload.</summary>
    SetsValue = 64,

    /// <summary>It may run as a transaction. Shards remember an aborted one for a limited time, which bounds its
    /// deadline.</summary>
    MayLockKeys = 128,

    /// <summary>Its feature level depends only on the types of its parts, not on their options.</summary>
    LevelByPartTypes = 256,

    /// <summary>It is a step of a cut, for which a leader holds writes back or releases them.</summary>
    HoldsWrites = 512,

    /// <summary>It has no session, so a leader cannot tell a copy from a new request and logs every one.</summary>
    LoggedPerCopy = 1024,
}

/// <summary>The reply to an operation that succeeded.</summary>
internal enum ReplyShape
{
    /// <summary>The request is no operation, and has replies of its own.</summary>
    Other,

    /// <summary><see cref="Done"/>.</summary>
    Revision,

    /// <summary><see cref="Found"/>.</summary>
    Value,

    /// <summary><see cref="Replaced"/>.</summary>
    PreviousValue,

    /// <summary><see cref="Counted"/>.</summary>
    Number,
}

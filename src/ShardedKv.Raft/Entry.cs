namespace ShardedKv.Raft;

/// <summary>One entry of the Raft log. Two entries are equal if their contents are.</summary>
internal sealed record Entry(LogIndex Index, Term Term, EntryKind Kind, ReadOnlyMemory<byte> Payload)
{
    public LogPosition Position => new(Index, Term);

    public bool Equals(Entry? other) =>
        ReferenceEquals(this, other)
        || (other is not null && Index == other.Index && Term == other.Term && Kind == other.Kind
            && Payload.Span.SequenceEqual(other.Payload.Span));

    public override int GetHashCode() => HashCode.Combine(Index, Term, Kind, Payload.Length);

    public override string ToString() => $"{Position} {Kind} {Payload.Length}B";
}

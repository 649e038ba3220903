namespace ShardedKv.Persistence;

/// <summary>The state of a projection in the whole cluster.</summary>
public sealed record KvProjectionStatus
{
    /// <summary>The projection's name.</summary>
    public required string Name { get; init; }

    /// <summary>Whether it waits for <see cref="KvProjections.ResumeAsync"/>.</summary>
    public bool IsPaused { get; init; }

    /// <summary>It has handled all of its events up to this offset.</summary>
    public long Offset { get; init; }

    /// <summary>The age of the first event after <see cref="Offset"/>, or zero if there is none.</summary>
    public TimeSpan Lag { get; init; }

    /// <summary>What keeps the projection from going on, or null if nothing does.</summary>
    public string? Error { get; init; }

    /// <summary>The offset of the event that <see cref="Error"/> is about, for <see cref="KvProjections.SkipAsync"/>.
    /// It is null if the error is about none.</summary>
    public long? FailedOffset { get; init; }

    /// <summary>Why the read model may be incomplete or wrong although the projection goes on, or null. It stays until
    /// a rebuild, or until <see cref="KvProjections.DismissWarningAsync"/>.</summary>
    public string? Warning { get; init; }

    /// <summary>The <see cref="KvProjection.Version"/> of the members that run it.</summary>
    public int Version { get; init; }

    /// <summary>How much of the journal a rebuild has replayed beside the read model, or null if none runs. At 100, the
    /// new model is being copied over the old one.</summary>
    public int? RebuiltPercent { get; init; }
}

/// <summary>An event that a projection was told to skip.</summary>
public sealed record KvSkippedEvent
{
    /// <summary>The event's persistence ID.</summary>
    public required string PersistenceId { get; init; }

    /// <summary>The event's sequence number.</summary>
    public long SequenceNr { get; init; }

    /// <summary>The event's offset.</summary>
    public long Offset { get; init; }

    /// <summary>The error that had stopped the projection.</summary>
    public required string Error { get; init; }

    /// <summary>When it was skipped.</summary>
    public DateTimeOffset SkippedAt { get; init; }
}

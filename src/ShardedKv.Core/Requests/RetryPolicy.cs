namespace ShardedKv.Core.Requests;

/// <summary>Decides whether and when code on top of an <see cref="IKvStore"/> tries again after a failure.
/// <see cref="RetryLoop"/> carries the decisions out.</summary>
internal sealed record RetryPolicy
{
    /// <summary>With less time than this, a write would be sent and its answer would come too late.</summary>
    public static readonly TimeSpan AttemptMin = TimeSpan.FromMilliseconds(50);

    public static readonly RetryPolicy Default = new();

    /// <summary>For callers that wait through outages of any length.</summary>
    public static readonly RetryPolicy Patient =
        new() { PauseMax = TimeSpan.FromSeconds(1), AttemptMax = null, WaitsForSpace = true };

    /// <summary>For starting a whole call again, after its own retries have failed.</summary>
    public static readonly RetryPolicy Restart = new() { PauseMin = TimeSpan.FromMilliseconds(250) };

    /// <summary>The random pause comes on top of this, or of a longer time that the store asks for.</summary>
    public TimeSpan PauseMin { get; init; }

    /// <summary>The limit of the random pause starts here, and doubles up to <see cref="PauseMax"/>.</summary>
    public TimeSpan FirstPauseMax { get; init; } = TimeSpan.FromMilliseconds(4);

    public TimeSpan PauseMax { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest deadline of one attempt. Null gives each attempt the store's default deadline.</summary>
    public TimeSpan? AttemptMax { get; init; } = TimeSpan.MaxValue;

    /// <summary>Whether full disks are waited out like any other outage, instead of being reported at once.</summary>
    public bool WaitsForSpace { get; init; }

    /// <summary>Whether the caller's requests do no harm if they are applied twice, even without an id.</summary>
    public bool IsIdempotent { get; init; }

    /// <summary>A cancellation then ends the retries without an exception, and does not interrupt a write.</summary>
    public bool ReturnsWhenCancelled { get; init; }

    public bool IsTemporary(KvReply reply) => reply.MaySendAgain || (IsIdempotent && reply is OutcomeUnknown);

    /// <param name="failure">Null if the attempt has failed in another way that is worth a retry.</param>
    /// <param name="attempt">The number of the attempt that has failed, from 1.</param>
    /// <param name="random">From 0 to 1. It keeps callers that have collided from colliding again.</param>
    /// <returns>The pause before the next attempt, or null to give up.</returns>
    public TimeSpan? PauseAfter(KvReply? failure, long attempt, TimeSpan left, double random)
    {
        if (failure is not null && (!IsTemporary(failure) || (failure is ReadOnly && !WaitsForSpace)))
        {
            return null;
        }

        // A day is the longest deadline. A timer cannot wait for every time that a reply can name.
        var asked = Math.Clamp((failure as Busy)?.RetryAfter.Ticks ?? 0, PauseMin.Ticks, TimeSpan.TicksPerDay);
        var jitter = random * Math.Min(FirstPauseMax.Ticks * Math.Pow(2, attempt - 1), PauseMax.Ticks);
        var pause = TimeSpan.FromTicks(asked + (long)jitter);
        return left > pause + AttemptMin ? pause : null;
    }

    /// <summary>Whether the reply also answers for an earlier attempt whose outcome was unknown.</summary>
    /// <remarks>A request that is denied never reaches the shard that knows about the earlier attempt.</remarks>
    public bool Settles(KvReply reply) => reply.IsResult || (IsIdempotent && !IsTemporary(reply)
        && reply is not (ReadOnly or Rejected { Reason: RejectReason.Unauthenticated or RejectReason.Forbidden }));
}

using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>One thing that is tried until it succeeds: at most one try under way, and a pause that doubles after each that failed.</summary>
/// <param name="group">The other group, which some of the tries ask.</param>
internal sealed class Attempt(HandOffOptions options, AskedGroup group)
{
    private const int DoublingsMax = 16;

    /// <summary>A connection that was idle needs several round trips for one piece. So a try lasts so many times the
    /// distance if that is longer than its timeout, but no more than so many timeouts.</summary>
    private const int RoundTripsAllowed = 6;

    private MonotonicTime? givenUpAt;
    private MonotonicTime wakeAt;
    private int? asked;

    // In a row.
    private int failures;

    /// <summary>The group that is asked; shared by all attempts that ask it.</summary>
    public AskedGroup Group => group;

    public bool IsUnderWay => givenUpAt is not null;

    /// <summary>The try before this one has failed.</summary>
    public bool IsRetry => failures > 0;

    /// <summary>When the pause before the next try ends, or has ended.</summary>
    public long DueAt => wakeAt.Milliseconds;

    public bool IsDue(MonotonicTime now) => !IsUnderWay && now >= wakeAt;

    public void Begin(MonotonicTime now)
    {
        var distance = TimeSpan.FromMilliseconds(group.Distance.Certain);
        var allowance = RoundTripsAllowed * (distance < options.AttemptTimeout ? distance : options.AttemptTimeout);
        givenUpAt = After(now, allowance > options.AttemptTimeout ? allowance : options.AttemptTimeout);
        asked = null;
    }

    /// <summary>Begins a try that only the other group's answer can end.</summary>
    public void AwaitAnswer(MonotonicTime now)
    {
        Begin(now);
        asked = group.Turn;
    }

    public AskGroup Ask(GroupId from, HandOffMessage question, MonotonicTime now)
    {
        AwaitAnswer(now);
        return new AskGroup(from, group.Turn, question);
    }

    /// <summary>The group has said something; whether that helps is the caller's to judge.</summary>
    public void Heard(HandOffMessage answer)
    {
        if (answer is PullRefused { Reason: PullRefusal.NotLeader })
        {
            AskElsewhere();
        }
        else
        {
            group.Answered();
        }
    }

    public void Succeed(MonotonicTime now, TimeSpan pause = default)
    {
        givenUpAt = null;
        failures = 0;
        wakeAt = After(now, pause);
    }

    public void Fail(MonotonicTime now)
    {
        givenUpAt = null;
        var pause = options.RetryPause * (1 << Math.Min(failures++, DoublingsMax));
        wakeAt = After(now, pause < options.RetryPauseMax ? pause : options.RetryPauseMax);
    }

    /// <summary>Gives up what has been under way for too long.</summary>
    public void Tick(MonotonicTime now)
    {
        if (givenUpAt is { } end && now >= end)
        {
            AskElsewhere();
            Fail(now);
        }
    }

    private void AskElsewhere()
    {
        if (asked is { } turn)
        {
            group.Pass(turn);
        }
    }

    private static MonotonicTime After(MonotonicTime now, TimeSpan pause) => new(now.Milliseconds + (long)pause.TotalMilliseconds);
}

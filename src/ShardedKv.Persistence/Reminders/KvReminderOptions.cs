using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence;

/// <summary>The options of a queue of reminders. Those of the member that delivers apply to a delivery.</summary>
public sealed record KvReminderOptions
{
    /// <summary>
    /// How long the receiver has for its reply, up to a day. It begins anew with each reply to an earlier reminder. The
    /// default is 10 s.
    /// </summary>
    public TimeSpan AckTimeout { get; init => field = Checked(value); } = TimeSpan.FromSeconds(10);

    /// <summary>The pause after the first failure, which doubles with each further one. The default is 1 s.</summary>
    public TimeSpan FirstRetryAfter { get; init => field = Checked(value); } = TimeSpan.FromSeconds(1);

    /// <summary>The pause doubles up to this, which is at most a day. The default is 10 minutes.</summary>
    public TimeSpan RetryAfterMax { get; init => field = Checked(value); } = TimeSpan.FromMinutes(10);

    /// <summary>After so many failures, an occurrence moves to the failed reminders. The default is 20.</summary>
    public int AttemptsMax { get; init => field = Checked(value, 1, int.MaxValue); } = 20;

    /// <summary>
    /// How many messages may await their replies at once, up to 4,096. A limit that you set is strict. The default is
    /// 256, and does not count messages that have been unanswered for unusually long, so that they delay no others.
    /// </summary>
    public int ConcurrencyMax { get => StrictConcurrency ?? 256; init => StrictConcurrency = Checked(value, 1, 4_096); }

    /// <summary>
    /// Returns what is sent for an occurrence, such as its message with the <see cref="KvReminder.OccurrenceId"/>. Null
    /// sends the message as it is.
    /// </summary>
    public Func<KvReminder, object>? Prepare { get; init; }

    /// <summary>Where the reminders are kept. Null means the actor system's node or client node.</summary>
    public IKvStore? Store { get; init; }

    /// <summary>A clock that a test advances. Null means the store's time.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>Null unless the program has set a limit, on which its receiver may then rely.</summary>
    internal int? StrictConcurrency { get; private init; }

    internal TimeSpan PauseAfter(int failures) => TimeSpan.FromTicks((long)Math.Min(
        FirstRetryAfter.Ticks * Math.Pow(2, failures - 1), Math.Max(FirstRetryAfter.Ticks, RetryAfterMax.Ticks)));

    private static TimeSpan Checked(TimeSpan value, [CallerMemberName] string name = "") =>
        Checked(value, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), name);

    private static T Checked<T>(T value, T least, T most, [CallerMemberName] string name = "")
        where T : IComparable<T> => value.CompareTo(least) >= 0 && value.CompareTo(most) <= 0
            ? value
            : throw new ArgumentOutOfRangeException(name, value, $"{name} must be from {least} to {most}.");
}

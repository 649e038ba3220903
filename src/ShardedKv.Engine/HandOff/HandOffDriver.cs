using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Drives the hand-offs of a target group on that group's leader. It copies the shards that are assigned or
/// announced to the group, installs them, and then tells their sources to delete them.</summary>
/// <remarks>
/// <para>All progress that matters is in the group's replicated state, so a new leader resumes where the old one
/// stopped. The driver only mirrors that state: it has one <see cref="ShardCopy"/> for each shard to fetch, and one
/// retry loop for each <see cref="CollectDuty"/>.</para>
/// <para>The class does no I/O and is not thread-safe. The replica's <c>HandOffCoordinator</c> calls
/// <see cref="Update"/> first, then passes in ticks, the sources' answers and the results of proposals, and drains
/// <see cref="TryNextEffect"/>. It calls <see cref="Lost"/> when the replica stops leading.</para>
/// </remarks>
internal sealed class HandOffDriver
{
    /// <summary>Frozen shards whose copies have caught up need little but round trips, and their clients are waiting.
    /// This many times <see cref="HandOffOptions.CopiesMax"/> of them may be finished at once.</summary>
    private const int FinishingFactor = 4;

    private readonly HandOffOptions options;
    private readonly RateLimit rateLimit;
    private readonly CopyPace pace;
    private readonly SortedDictionary<(ConfigNumber Number, ShardId Shard), ShardCopy> copies = [];
    private readonly SortedDictionary<(ConfigNumber Number, ShardId Shard), (CollectDuty Duty, RetryState Attempt)>
        duties = [];
    private readonly Dictionary<GroupId, RemoteGroup> groups = [];
    private readonly Queue<HandOffEffect> effects = new();

    public HandOffDriver(HandOffOptions options)
    {
        options.Check();
        this.options = options;
        rateLimit = new RateLimit(options.AnnouncedBytesPerSecond);
        pace = new CopyPace(options);
    }

    /// <summary>True while clients use this group, which throttles the copies of announced shards. Whether clients use
    /// a source is known from the source's answers.</summary>
    public bool IsBesideClients
    {
        get => Slowdown.HasClients;
        set => Slowdown = value ? Slowdown.Unknown : Slowdown.NoClients;
    }

    /// <summary>How much the copies slow this group's own clients down.</summary>
    internal Slowdown Slowdown { get; set; } = Slowdown.NoClients;

    /// <summary>Whether copies measure round-trip times with probes. Without probes they assume that every group is
    /// near.</summary>
    internal bool MeasuresDistance { get; init; }

    /// <summary>The number of bytes that the node's memory allows all copies together to have in flight.</summary>
    internal long MemoryBudgetBytes { get; set; } = long.MaxValue;

    /// <summary>True if copies should wait for a follower, as <see cref="SlowFollowers"/> decides. It has no effect
    /// while clients use the group: the copy is throttled anyway, and their writes alone could keep a follower behind
    /// for ever.</summary>
    internal bool HasSlowFollower { get; set; }

    /// <summary>True while the group refuses clients' writes because its disks are full. Copies then take no more rows
    /// in the background, which would use up the reserve.</summary>
    internal bool HasFullDisks { get; set; }

    internal bool HasCopies => copies.Count > 0;

    /// <summary>The progress of every copy, ordered by configuration number and shard.</summary>
    public ImmutableArray<CopyProgress> Progress =>
        copies.Count == 0 ? [] : [.. copies.Values.Select(copy => copy.Progress)];

    public bool TryNextEffect([NotNullWhen(true)] out HandOffEffect? effect) => effects.TryDequeue(out effect);

    /// <summary>Brings the copies and duties in line with the group's state. Call it when the replica becomes leader,
    /// and whenever its <see cref="Engine.Groups.ShardGroupMachine.HandOffs"/> or the announced configuration
    /// changes.</summary>
    /// <param name="announced">The configuration that the meta group has announced but not published, or null if there
    /// is none.</param>
    public void Update(HandOffView view, Configuration? announced, MonotonicTime now)
    {
        if (copies.Count == 0)
        {
            pace.Reset();
        }

        var wanted = WantedCopies.Of(view, announced);
        foreach (var gone in copies.Keys.Where(key => !wanted.ContainsKey(key)).ToList())
        {
            copies.Remove(gone);
        }

        foreach (var (key, (from, cursor)) in wanted)
        {
            if (!copies.TryGetValue(key, out var copy))
            {
                var staged = new StagingShard(key.Shard, key.Number, from, cursor);
                copy = new ShardCopy(options, staged, RemoteGroupOf(from), effects,
                    now)
                { MayProbe = MeasuresDistance };
                copies.Add(key, copy);
            }

            if (copy.Reconcile(key.Number > view.Configuration.Number, cursor, now) is { } piece
                && SlowdownBy(copy) is { HasClients: true } slowdown)
            {
                pace.PauseAfter(piece, slowdown, copy.Throttle.PauseFactorAt(now), now);
            }
        }

        ReconcileDuties(view);
        Pump(now);
    }

    /// <summary>Forgets all state, because the replica is no longer the leader. Requests and proposals that are in
    /// flight may still complete.</summary>
    public void Lost()
    {
        copies.Clear();
        duties.Clear();
        groups.Clear();
        effects.Clear();
    }

    /// <summary>Handles another group's answer to an <see cref="AskGroup"/>.</summary>
    public void Answered(HandOffMessage answer, MonotonicTime now)
    {
        var key = (answer.Number, answer.Shard);
        var copy = copies.GetValueOrDefault(key);
        if (answer is PullRefused probe && CopyDistance.IsProbe(probe.Since))
        {
            if (probe.Reason != PullRefusal.NotLeader)
            {
                copy?.Attempt.Group.Distance.SourceAnswered(probe.Since, now);
            }
        }
        else if (copy is not null)
        {
            Answered(copy, answer, now);
        }
        else if (duties.TryGetValue(key, out var duty) && duty.Attempt.IsInFlight)
        {
            duty.Attempt.HandleAnswer(answer);
            if (answer is CollectAnswer)
            {
                Propose(new Collected(answer.Shard, answer.Number), duty.Attempt, now);
            }
            else
            {
                duty.Attempt.Fail(now);
            }
        }

        Pump(now);
    }

    /// <summary>Handles the result of a <see cref="ProposeHandOff"/>.</summary>
    /// <param name="reply">Null if the proposal was refused or its outcome is unknown.</param>
    public void Replied(HandOffCommand command, HandOffReply? reply, MonotonicTime now)
    {
        var key = (command.Number, command.Shard);
        var copy = copies.GetValueOrDefault(key);
        if (command is Stage { Next.Since: var position } && CopyDistance.IsProbe(position))
        {
            if (reply is not null)
            {
                copy?.Attempt.Group.Distance.LogAnswered(position, now);
            }
        }
        else if (copy is not null)
        {
            copy.Replied(command, reply, now);
        }
        else if (duties.TryGetValue(key, out var duty) && duty.Attempt.IsInFlight && reply is not HandOffDone)
        {
            duty.Attempt.Fail(now);
        }

        Pump(now);
    }

    public void Tick(MonotonicTime now)
    {
        foreach (var copy in copies.Values)
        {
            copy.Tick(now);
        }

        foreach (var (_, attempt) in duties.Values)
        {
            attempt.Tick(now);
        }

        Pump(now);
    }

    private RemoteGroup RemoteGroupOf(GroupId group)
    {
        if (!groups.TryGetValue(group, out var asked))
        {
            groups.Add(group, asked = new RemoteGroup());
        }

        return asked;
    }

    private void ReconcileDuties(HandOffView view)
    {
        var owed = view.Duties.ToDictionary(duty => (duty.Number, duty.Shard));
        foreach (var done in duties.Keys.Where(key => !owed.ContainsKey(key)).ToList())
        {
            duties.Remove(done);
        }

        foreach (var (key, duty) in owed)
        {
            if (!duties.ContainsKey(key))
            {
                duties.Add(key, (duty, new RetryState(options, RemoteGroupOf(duty.From))));
            }
        }
    }

    /// <summary>Starts every attempt that is due, within the limits on concurrency and rate.</summary>
    private void Pump(MonotonicTime now)
    {
        rateLimit.Tick(now);
        pace.Tick(now);
        PumpCopies(now);
        PumpCaughtUp(now);
        var collects = duties.Values.Count(duty => duty.Attempt.IsInFlight);
        foreach (var (duty, attempt) in duties.Values.Where(duty => duty.Attempt.IsDue(now)))
        {
            if (collects++ >= options.CollectsMax)
            {
                break;
            }

            effects.Enqueue(attempt.Ask(duty.From, new CollectRequest(duty.Shard, duty.Number), now));
        }
    }

    /// <summary>Starts the due attempts of copies, in order of priority.</summary>
    /// <remarks>Shards that are already assigned to the group go first, and never wait for announced ones. Next come
    /// copies whose source answers, so that a source that is down does not delay other shards, and then copies that
    /// have begun. The order depends on the source and not on the copy's own failures, because a copy whose request was
    /// lost with a leader would otherwise wait for all the others.</remarks>
    private void PumpCopies(MonotonicTime now)
    {
        var final = copies.Values.Count(copy => copy.Attempt.IsInFlight && !copy.IsAnnounced);
        var all = copies.Values.Count(copy => copy.Attempt.IsInFlight && !IsOnlyPolling(copy));
        var yielding = copies.Values.Count(copy => copy.Attempt.IsInFlight && Yields(copy, now));
        var due = copies.Values.Where(copy => copy.Attempt.IsDue(now) && !IsOnlyPolling(copy))
            .OrderBy(copy => copy.IsAnnounced).ThenBy(copy => !copy.Attempt.Group.IsResponsive)
            .ThenBy(copy => copy.IsNew)
            .ToList();
        foreach (var copy in due)
        {
            var slots = copy is { IsAnnounced: false, Tracker.IsCaughtUp: true } ? FinishingFactor : 1;
            if (!MayAsk(copy) || (copy.IsAnnounced ? all : final) >= slots * options.CopiesMax
                || (yielding >= pace.Copies && Yields(copy, now)))
            {
                continue;
            }

            StartAttempt(copy, now);
            all += copy.Attempt.IsInFlight ? 1 : 0;
            final += copy.Attempt.IsInFlight && !copy.IsAnnounced ? 1 : 0;
            yielding += copy.Attempt.IsInFlight && Yields(copy, now) ? 1 : 0;
        }
    }

    /// <summary>Starts the due attempts of copies that have caught up, which poll for changes until all other copies
    /// have caught up too.</summary>
    /// <remarks>With high latency these polls would occupy all slots, so they have slots of their own. The copy that
    /// has waited longest goes first, because it could otherwise fall far behind while it still counts as
    /// close.</remarks>
    private void PumpCaughtUp(MonotonicTime now)
    {
        var free = options.CopiesMax - copies.Values.Count(copy => copy.Attempt.IsInFlight && IsOnlyPolling(copy));
        var due = copies.Values.Where(copy => copy.Attempt.IsDue(now) && IsOnlyPolling(copy) && MayAsk(copy));
        foreach (var copy in due.OrderBy(copy => copy.Attempt.DueAt))
        {
            if (free <= 0)
            {
                break;
            }

            StartAttempt(copy, now);
            free -= copy.Attempt.IsInFlight ? 1 : 0;
        }
    }

    private static bool IsOnlyPolling(ShardCopy copy) => copy.IsAnnounced && copy.Tracker.IsCaughtUp;

    private void StartAttempt(ShardCopy copy, MonotonicTime now)
    {
        var sharing = Math.Clamp(copies.Values.Count(other => !other.Tracker.IsCaughtUp), 1, options.CopiesMax);
        copy.MayUseBulk = !IsBesideClients;
        copy.WindowBytes = Math.Min(HandOffBounds.WindowBytesMax, MemoryBudgetBytes) / sharing;
        copy.StartAttempt(now);
    }

    private bool MayAsk(ShardCopy copy) =>
        !copy.IsAnnounced || (rateLimit.Allows && (!copy.IsCopyingRows || MayAskForRows(copy)));

    /// <summary>A pause ends with the clients' requests. A burst of the nodes' own reads can look like clients for a
    /// moment, and would otherwise stop all copies for up to a second.</summary>
    private bool MayAskForRows(ShardCopy copy) =>
        !HasFullDisks && (pace.Allows || !SlowdownBy(copy).HasClients) && (IsBesideClients || !HasSlowFollower);

    private Slowdown SlowdownBy(ShardCopy copy) => Slowdown.Worse(Slowdown, copy.Attempt.Group.Slowdown);

    /// <summary>Whether the copy counts against <see cref="CopyPace.Copies"/>. A distant one does not, because it
    /// spends most of its time on the network, where it is in nobody's way. Nor does one whose source is silent.
    /// </summary>
    private bool Yields(ShardCopy copy, MonotonicTime now) =>
        copy is { IsAnnounced: true, IsCopyingRows: true, IsFar: false, Attempt.Group.IsResponsive: true }
        && SlowdownBy(copy).HasClients && copy.Throttle.PauseFactorAt(now) > 0;

    private void Answered(ShardCopy copy, HandOffMessage answer, MonotonicTime now)
    {
        if (copy.Attempt.IsInFlight || answer is not PullRefused)
        {
            copy.Attempt.HandleAnswer(answer);
        }

        var before = copy.Tracker.Bytes;
        copy.Answered(answer, now);
        rateLimit.Take(copy.IsAnnounced ? copy.Tracker.Bytes - before : 0);
        copy.Advance(MayAsk(copy), now);
    }

    private void Propose(HandOffCommand command, RetryState attempt, MonotonicTime now)
    {
        attempt.Begin(now);
        effects.Enqueue(new ProposeHandOff(command));
    }
}

using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Core.HandOff;

/// <summary>What the leader of a group does so that shards come to it: fetches those that are given to it, and before that those whose move is
/// announced; and tells the groups that had them that they may delete theirs. Everything is derived from what the group has logged, so the next leader
/// goes on where this one ends.</summary>
/// <remarks>Pure: time comes in with each call, effects are taken with <see cref="TryNextEffect"/>. One caller at a time.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HandOffDriver
{
    private readonly HandOffOptions options;
    private readonly RateLimit limit;
    private readonly RestLimit rest = new();
    private readonly SortedDictionary<(ConfigNumber Number, ShardId Shard), ShardCopy> copies = [];
    private readonly SortedDictionary<(ConfigNumber Number, ShardId Shard), (CollectDuty Duty, Attempt Attempt)> duties = [];
    private readonly Dictionary<GroupId, AskedGroup> groups = [];
    private readonly Queue<HandOffEffect> effects = new();

    public HandOffDriver(HandOffOptions options)
    {
        options.Check();
        this.options = options;
        limit = new RateLimit(options.AnnouncedBytesPerSecond);
    }

    /// <summary>Clients use the group: what is fetched ahead leaves room for them. Whether they use a source, its answers say.</summary>
    public bool IsBesideClients { get; set; }

    /// <summary>Every node of the cluster knows <see cref="Groups.FeatureLevels.BulkPieces"/>.</summary>
    internal bool KnowsBulkPieces { get; set; }

    /// <summary>Whether copies send probes, without which they take every group to be near.</summary>
    internal bool MeasuresDistance { get; init; }

    /// <summary>What the node's memory allows all copies together to have under way.</summary>
    internal long RoomBytes { get; set; } = long.MaxValue;

    /// <summary>As <see cref="SlowFollowers"/> says. Beside clients it has no effect: the copy rests anyway, and their
    /// writes alone could keep a follower behind for ever.</summary>
    internal bool HasSlowFollower { get; set; }

    internal bool HasCopies => copies.Count > 0;

    /// <summary>In the order of number and shard.</summary>
    public ImmutableArray<CopyProgress> Progress =>
        copies.Count == 0 ? [] : [.. copies.Values.Select(copy => copy.Progress)];

    public bool TryNextEffect([NotNullWhen(true)] out HandOffEffect? effect) => effects.TryDequeue(out effect);

    /// <summary>When the replica begins to lead, and whenever its <see cref="Groups.ShardGroupMachine.HandOffs"/> or what is announced has changed.</summary>
    /// <param name="announced">What g0 has announced and not published; null: nothing.</param>
    public void Follow(HandOffView view, Configuration? announced, MonotonicTime now)
    {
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
                copy = new ShardCopy(options, staged, Asked(from), effects, now) { MayProbe = MeasuresDistance };
                copies.Add(key, copy);
            }

            if (copy.Follow(key.Number > view.Configuration.Number, cursor, now) is { } piece && (IsBesideClients || copy.IsSourceInUse))
            {
                rest.Worked(piece, copy.Pace.RestAt(now), now);
            }
        }

        FollowDuties(view);
        Pump(now);
    }

    /// <summary>The replica does not lead any more. What is under way may come to its end all the same.</summary>
    public void Lost()
    {
        copies.Clear();
        duties.Clear();
        groups.Clear();
        effects.Clear();
    }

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
        else if (duties.TryGetValue(key, out var duty) && duty.Attempt.IsUnderWay)
        {
            duty.Attempt.Heard(answer);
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

    /// <summary>What became of a command that was proposed.</summary>
    /// <param name="reply">Null: it was refused, or its fate is not known.</param>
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
        else if (duties.TryGetValue(key, out var duty) && duty.Attempt.IsUnderWay && reply is not HandOffDone)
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

    private AskedGroup Asked(GroupId group)
    {
        if (!groups.TryGetValue(group, out var asked))
        {
            groups.Add(group, asked = new AskedGroup());
        }

        return asked;
    }

    private void FollowDuties(HandOffView view)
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
                duties.Add(key, (duty, new Attempt(options, Asked(duty.From))));
            }
        }
    }

    private void Pump(MonotonicTime now)
    {
        limit.Tick(now);
        PumpCopies(now);
        PumpCaughtUp(now);
        var collects = duties.Values.Count(duty => duty.Attempt.IsUnderWay);
        foreach (var (duty, attempt) in duties.Values.Where(duty => duty.Attempt.IsDue(now)))
        {
            if (collects++ >= options.CollectsMax)
            {
                break;
            }

            effects.Enqueue(attempt.Ask(duty.From, new CollectRequest(duty.Shard, duty.Number), now));
        }
    }

    /// <summary>What is the group's goes first and never waits for what is announced. Among equals those whose source answers, so that one that is down
    /// holds up nobody else's shards; then what has begun. By its source and not by its own luck: a copy whose question died with a leader would wait for all others.</summary>
    private void PumpCopies(MonotonicTime now)
    {
        var final = copies.Values.Count(copy => copy.Attempt.IsUnderWay && !copy.IsAnnounced);
        var all = copies.Values.Count(copy => copy.Attempt.IsUnderWay && !OnlyKeepsUp(copy));
        var due = copies.Values.Where(copy => copy.Attempt.IsDue(now) && !OnlyKeepsUp(copy))
            .OrderBy(copy => copy.IsAnnounced).ThenBy(copy => !copy.Attempt.Group.Answers).ThenBy(copy => copy.IsNew).ToList();
        foreach (var copy in due)
        {
            if (!MayAsk(copy, now) || (copy.IsAnnounced ? all : final) >= options.CopiesMax)
            {
                continue;
            }

            Next(copy, now);
            all += copy.Attempt.IsUnderWay ? 1 : 0;
            final += copy.Attempt.IsUnderWay && !copy.IsAnnounced ? 1 : 0;
        }
    }

    /// <summary>Copies that have caught up ask for changes until the last copy has, too. At a distance they would take
    /// every turn, so they have their own. The one that has waited longest goes first, or it could fall far behind
    /// while it still counts as close.</summary>
    private void PumpCaughtUp(MonotonicTime now)
    {
        var free = options.CopiesMax - copies.Values.Count(copy => copy.Attempt.IsUnderWay && OnlyKeepsUp(copy));
        var due = copies.Values.Where(copy => copy.Attempt.IsDue(now) && OnlyKeepsUp(copy) && MayAsk(copy, now));
        foreach (var copy in due.OrderBy(copy => copy.Attempt.DueAt))
        {
            if (free <= 0)
            {
                break;
            }

            Next(copy, now);
            free -= copy.Attempt.IsUnderWay ? 1 : 0;
        }
    }

    private static bool OnlyKeepsUp(ShardCopy copy) => copy.IsAnnounced && copy.Standing.IsCaughtUp;

    private void Next(ShardCopy copy, MonotonicTime now)
    {
        var sharing = Math.Clamp(copies.Values.Count(other => !other.Standing.IsCaughtUp), 1, options.CopiesMax);
        copy.MayUseBulk = KnowsBulkPieces && !IsBesideClients;
        copy.WindowBytes = Math.Min(HandOffBounds.WindowBytesMax, RoomBytes) / sharing;
        copy.Next(now);
    }

    private bool MayAsk(ShardCopy copy, MonotonicTime now) =>
        !copy.IsAnnounced || (limit.Allows && (!copy.IsOfRows || MayAskForRows(now)));

    private bool MayAskForRows(MonotonicTime now) => rest.Allows(now) && (IsBesideClients || !HasSlowFollower);

    private void Answered(ShardCopy copy, HandOffMessage answer, MonotonicTime now)
    {
        if (copy.Attempt.IsUnderWay || answer is not PullRefused)
        {
            copy.Attempt.Heard(answer);
        }

        var before = copy.Standing.Bytes;
        copy.Answered(answer, now);
        limit.Take(copy.IsAnnounced ? copy.Standing.Bytes - before : 0);
        copy.Advance(MayAsk(copy, now), now);
    }

    private void Propose(HandOffCommand command, Attempt attempt, MonotonicTime now)
    {
        attempt.Begin(now);
        effects.Enqueue(new ProposeHandOff(command));
    }
}

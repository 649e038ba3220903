using System.Collections.Immutable;
using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Scheduling;

/// <summary>The settings that decide when backups are made, read again and deleted.</summary>
/// <param name="RereadEvery">Null if backups are not read again.</param>
internal sealed record BackupPolicy(
    TimeSpan Interval, TimeSpan KeepFor, TimeSpan FullEvery, TimeSpan? RereadEvery, long BytesPerSecond)
{
    /// <summary>Whether points have the users, roles and tokens even if they are not encrypted.</summary>
    public bool UnencryptedUsers { get; init; }

    /// <summary>How often the cluster leaves a sign of life.</summary>
    public TimeSpan SignPeriod =>
        new[] { TimeSpan.FromSeconds(1), new[] { LifeSign.PeriodMax, Interval, KeepFor / 8 }.Min() }.Max();
}

/// <summary>What is due when. The leader sends this to the other nodes, so that its successor can go on with it.
/// </summary>
/// <remarks>All durations are measured by the nodes while they run. The wall clock only aligns the points: time is
/// divided into intervals that count from midnight UTC, and each gets one point, so that they do not drift.</remarks>
internal sealed record BackupSchedule
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LateMin = TimeSpan.FromMinutes(10);

    /// <summary>A little less than an hour, so that hourly points are each followed by a pass.</summary>
    private static readonly TimeSpan PruningPauseMax = TimeSpan.FromMinutes(55);

    /// <summary>The time that has been measured. Only its differences to the other times here mean anything.</summary>
    public TimeSpan Now { get; init; }

    /// <summary>The id of the newest point that is known; null if none is.</summary>
    public string? Newest { get; init; }

    /// <summary>When that point was taken, or else when it was first seen.</summary>
    public TimeSpan NewestAt { get; init; }

    /// <summary>When expired points were last deleted.</summary>
    public TimeSpan? PrunedAt { get; init; }

    /// <summary>When the files that no point needs were last looked for.</summary>
    public TimeSpan? SweptAt { get; init; }

    /// <summary>The files of holds that were in the target at <see cref="HoldsAt"/>.</summary>
    public ImmutableArray<string> Holds { get; init; } = [];

    public TimeSpan HoldsAt { get; init; }

    /// <summary>Counts the shards that have been read again.</summary>
    public int Rereads { get; init; }

    public TimeSpan RereadAt { get; init; }

    /// <summary>Damage that the next point has to mend.</summary>
    public ImmutableArray<DamagedLayer> Damaged { get; init; } = [];

    /// <summary>The attempts that have failed since the last point.</summary>
    public int Failures { get; init; }

    public TimeSpan FailedAt { get; init; }

    /// <summary>Why the last of them has failed.</summary>
    public string? Failure { get; init; }

    /// <summary>Why the last deletion of expired points has failed; null if it has not.</summary>
    public string? PruningFailure { get; init; }

    /// <summary>The target in which <see cref="Newest"/> was found.</summary>
    public string? Target { get; init; }

    /// <summary>When all of the cluster's points were found gone from that target; null if they were not.</summary>
    public TimeSpan? VanishedAt { get; init; }

    /// <summary>The last points of this cluster; null in the schedules of earlier versions.</summary>
    public ImmutableArray<OwnPoint>? Own { get; init; }

    /// <summary>Says that a copy of this cluster has written to the target; null if none has.</summary>
    public string? CopyWarning { get; init; }

    /// <summary>Says that the cluster that this one was restored from has gone on in the same target.</summary>
    public string? SourceWarning { get; init; }

    /// <summary>Names the points of the clusters that this one has replaced; null if there are none.</summary>
    public string? SourceNote { get; init; }

    /// <summary>Names the points from before recoveries that would have expired; null if there are none.</summary>
    public string? RecoveryNote { get; init; }

    /// <summary>Says that points were taken under a longer retention than the setting; null if none was.</summary>
    public string? RetentionNote { get; init; }

    /// <returns>Null unless the target has points that stay for longer than the settings say.</returns>
    public string? Note() =>
        string.Join("; ", new[] { SourceNote, RecoveryNote, RetentionNote }.OfType<string>()) is [_, ..] notes
            ? notes
            : null;

    public TimeSpan SinceNewest() => Now - NewestAt;

    /// <summary>How old a point is at least. That is known only of the newest.</summary>
    public TimeSpan AgeOf(PointName? point) => point?.Id.ToString() == Newest ? SinceNewest() : TimeSpan.Zero;

    /// <summary>How long it is from the last failure to the next attempt.</summary>
    public TimeSpan Pause(BackupPolicy policy) => Failures == 0
        ? TimeSpan.Zero
        : new[] { PauseMin * (1 << Math.Min(Failures - 1, 10)), PauseMax, policy.Interval }.Min();

    /// <summary>A wall clock that stands still does not stop the points.</summary>
    public bool NeedsPoint(BackupPolicy policy, DateTimeOffset wall) =>
        !Damaged.IsEmpty || Failures > 0 || SinceNewest() > policy.Interval * 1.1
        || PointId.Parse(Newest ?? "")?.Time.UtcTicks / policy.Interval.Ticks != wall.UtcTicks / policy.Interval.Ticks;

    public bool IsAttemptDue(BackupPolicy policy, DateTimeOffset wall) =>
        Now - FailedAt >= Pause(policy) && NeedsPoint(policy, wall);

    public bool IsPruningDue(BackupPolicy policy) =>
        PrunedAt is not { } last || Now - last >= new[] { PruningPauseMax, policy.KeepFor / 8 }.Min();

    /// <summary>Listing all files of a large target takes many requests, which a point without changes should not.
    /// </summary>
    public bool IsSweepOverdue(BackupPolicy policy) =>
        SweptAt is not { } last || Now - last >= new[] { TimeSpan.FromDays(1), policy.KeepFor / 8 }.Min();

    public bool IsRereadDue(BackupPolicy policy, int shards) => Now - RereadAt >= policy.RereadEvery / shards;

    /// <summary>The target's newest point, which another node may have taken or an operator may have deleted.</summary>
    public BackupSchedule Found(PointId? newest) =>
        newest?.ToString() == Newest ? this : this with { Newest = newest?.ToString(), NewestAt = Now };

    /// <summary>The same, and notes if all points have gone, or if others have come back in place of the new ones.
    /// </summary>
    public BackupSchedule Found(PointId? newest, string target) => Found(newest) with
    {
        Target = target,
        VanishedAt = target != Target ? null
            : newest is null ? (Newest is null ? VanishedAt : Now)
            : newest.ToString() == Newest ? VanishedAt
            : null,
    };

    /// <summary>A node that has known the newest point for longer has measured more of its age.</summary>
    public BackupSchedule Learn(BackupSchedule other) => this with
    {
        NewestAt = other.Newest == Newest && other.SinceNewest() > SinceNewest() ? Now - other.SinceNewest() : NewestAt,
        Own = OwnPoint.Union(Own ?? [], other.Own ?? []),
    };

    public BackupSchedule Owning(PointName point) => this with { Own = OwnPoint.With(Own ?? [], point) };

    /// <inheritdoc cref="OwnPoint.Strangers"/>
    public List<PointName> Strangers(List<PointName> listed) => OwnPoint.Strangers(Own ?? [], listed);

    /// <summary>One failure is no cause for concern, because any election can cause it.</summary>
    /// <returns>Null if backups work.</returns>
    public string? Warning(BackupPolicy policy) =>
        Failures > 1 ? $"backups are failing: {Failure}"
        : CopyWarning is not null ? CopyWarning
        : SinceNewest() > (2 * policy.Interval) + LateMin
            ? $"no restore point has been taken for {SinceNewest().TotalMinutes:f0} minutes; see the log of the meta "
                + "group's leader, and check that all nodes have the same sharded-kv.backup settings"
        : Failures == 0 && PruningFailure is not null ? $"expired restore points cannot be deleted: {PruningFailure}"
        : Now - VanishedAt < new[] { TimeSpan.FromDays(1), policy.KeepFor }.Min()
            ? $"all earlier restore points have vanished from {Target}, and a new history has begun there; unless you "
                + "have deleted them, check that the target is still mounted"
        : SourceWarning;
}

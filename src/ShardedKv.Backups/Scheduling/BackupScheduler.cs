using ShardedKv.Backups.Points;
using ShardedKv.Backups.Writing;

namespace ShardedKv.Backups.Scheduling;

/// <summary>Hears what the scheduler has done. Any thread.</summary>
internal interface IBackupObserver
{
    void Succeeded(BackupInfo point, TimeSpan took);

    /// <param name="pause">How long it is until the next attempt.</param>
    void Failed(string reason, TimeSpan pause);

    void Warn(string text);
}

/// <summary>Takes restore points, reads them again and deletes expired ones. Its caller passes the time, and calls it
/// on the node that leads the meta group. An attempt and a rereading may run at the same time.</summary>
/// <remarks>The target is the only lasting record of what has been done. A lock or a key in the store would be a write,
/// after which a new cluster would no longer count as empty for a restore. Two nodes that both believe they lead make
/// two valid points.</remarks>
internal sealed class BackupScheduler(
    IWritesPoints cluster, BackupRepository repository, BackupPolicy policy, IBackupObserver observer,
    TimeProvider time, Random random)
{
    private const int ReasonLengthMax = 1000;
    private const int HoldsMax = 256;

    /// <summary>The clusters that this one was restored from are looked at once they have had the time to leave a sign
    /// of life, and then every few minutes.</summary>
    private const int SignsBeforeSurvey = 4, SignsPerSurvey = 60;

    private readonly Lock _gate = new();
    private volatile BackupSchedule _schedule = new() { Rereads = random.Next(ushort.MaxValue) };
    private volatile Tuple<PointName, PointManifest>? _newest;

    private volatile CopyGuard? _guard;

    /// <summary>Null until this leadership has looked at the target.</summary>
    private volatile ClusterFacts? _facts;

    private volatile bool _isPruningPutOff;

    /// <summary>A copy was resolved, and the newest point may be the copy's.</summary>
    private volatile bool _isPointWanted;

    private bool _isSignFailing;
    private TimeSpan _untilSign;

    /// <summary>It is not part of the schedule, which other nodes may change while a point is being written.</summary>
    private TimeSpan _sinceCut;

    /// <summary>When a pass deletes the layers that no point needs.</summary>
    private enum Sweep
    {
        IfOverdue,
        Now,

        /// <summary>At once, and with those of the points that have just expired, because the target may be full.
        /// </summary>
        ForSpace,
    }

    public BackupSchedule Schedule => _schedule;

    /// <summary>Exchanges schedules with the other nodes, and returns whether a majority of the meta group's nodes,
    /// this one among them, have saved the <see cref="BackupSchedule.Own"/> points and told theirs.</summary>
    public Func<CancellationToken, Task<bool>> ExchangeAsync { get; init; } = _ => Task.FromResult(false);

    public bool IsAttemptDue => _schedule.IsAttemptDue(policy, time.GetUtcNow()) || _isPointWanted
        || (_isPruningPutOff && Guard.IsAlone);

    public bool IsSignDue => _facts is not null && _schedule.Newest is not null && _untilSign <= TimeSpan.Zero;

    public bool IsRereadDue => _newest is var (_, manifest) && _schedule.IsRereadDue(policy, manifest.Shards.Length);

    private CopyGuard Guard =>
        _guard ??= new(repository, policy.SignPeriod, Random.Shared.NextInt64(), time, NoteCopy);

    /// <summary>An operator has chosen this history, and a restore finds it only by a point that is the newest.
    /// </summary>
    public void WantPoint() => _isPointWanted = true;

    /// <summary>Begins a leadership, while no other call runs. Others have written signs of life since the last one.
    /// </summary>
    public void Lead() => (_guard, _facts, _untilSign) = (null, null, TimeSpan.Zero);

    /// <param name="elapsed">Measured by a monotonic clock.</param>
    public void Pass(TimeSpan elapsed) => Change(schedule =>
    {
        _sinceCut += elapsed;
        _untilSign -= elapsed;
        return schedule with { Now = schedule.Now + elapsed };
    });

    /// <summary>Takes over the schedule of the leader.</summary>
    public void Update(BackupSchedule leaders)
    {
        Change(leaders.Learn);
        _newest = null;
    }

    /// <summary>On the leader, with what another node knew.</summary>
    public void Learn(BackupSchedule others) => Change(schedule => schedule.Learn(others));

    /// <summary>Takes a point if one is needed, and then deletes expired points, also after a failure.</summary>
    /// <param name="request">An operator's request for a point; null if there is none.</param>
    /// <returns>Null if no point was needed.</returns>
    /// <exception cref="BackupException">The point could not be made. The observer has heard of it.</exception>
    public async Task<BackupInfo?> AttemptAsync(BackupOptions? request, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        ClusterFacts? facts = null;
        PointLayout? layout = null;
        var isWanted = _isPointWanted;
        request ??= isWanted ? new BackupOptions() : null;
        (_isPointWanted, _isPruningPutOff) = (false, false);
        try
        {
            facts = await cluster.FactsAsync(cancellation).ConfigureAwait(false);
            var points = await Blocking.RunAsync(() => List(facts, cancellation)).ConfigureAwait(false);
            await AccountForAsync(facts, points, cancellation).ConfigureAwait(false);
            _facts = facts;
            await Blocking.RunAsync(() => RecordRetention(facts, points, cancellation)).ConfigureAwait(false);
            layout = await Blocking.RunAsync(() => Plan(facts, points, request, cancellation)).ConfigureAwait(false);
            var point = layout is null ? null : await WriteAsync(layout, began, cancellation).ConfigureAwait(false);
            var sweep = point is { NewBytes: > 0 } ? Sweep.Now : Sweep.IfOverdue;
            await Blocking.RunAsync(() => Prune(facts, sweep, cancellation)).ConfigureAwait(false);
            return point;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            var reason = Shortened(failure.Message);
            Change(schedule => schedule with
            {
                Failures = schedule.Failures + 1,
                FailedAt = schedule.Now,
                Failure = reason,
            });
            observer.Failed(reason, _schedule.Pause(policy));
            if (facts is not null)
            {
                var sweep = layout is { HasBegun: true } ? Sweep.ForSpace : Sweep.IfOverdue;
                await Blocking.RunAsync(() => Prune(facts, sweep, cancellation)).ConfigureAwait(false);
            }

            throw new BackupException(BackupFailure.Unavailable, $"the backup has failed: {reason}", failure);
        }
        finally
        {
            // An attempt that ends with the leadership counts as no failure, so nothing else would repeat it.
            if (isWanted && cancellation.IsCancellationRequested)
            {
                WantPoint();
            }
        }
    }

    /// <summary>Leaves a sign of life, and looks for those of others. It may run beside an attempt.</summary>
    public async Task LeaveSignAsync(CancellationToken cancellation)
    {
        // Two clusters must not keep the same pace, in which one would always overwrite the other's sign unread.
        lock (_gate)
        {
            _untilSign = policy.SignPeriod * (1 - (random.NextDouble() / 4));
        }

        try
        {
            await Blocking.RunAsync(() => Guard.LeaveSign(_facts!, cancellation)).ConfigureAwait(false);
            if (Guard.Signs % SignsPerSurvey == SignsBeforeSurvey)
            {
                var facts = await cluster.FactsAsync(cancellation).ConfigureAwait(false);
                await Blocking.RunAsync(() => SurveySources(facts, cancellation)).ConfigureAwait(false);
            }

            _isSignFailing = false;
        }
        catch (BackupException failure) when (!_isSignFailing)
        {
            _isSignFailing = true;
            observer.Warn($"The cluster could not leave a sign of life in its backups' target: {failure.Message}");
        }
        catch (BackupException)
        {
            // It has been logged, and the backups go on.
        }
    }

    /// <summary>Reads one shard of the newest point. If it is damaged, a new point is due at once.</summary>
    public Task RereadAsync(CancellationToken cancellation) => Blocking.RunAsync(() =>
    {
        if (_newest is not var (point, manifest))
        {
            return;
        }

        var shard = manifest.Shards[_schedule.Rereads % manifest.Shards.Length];
        Change(schedule => schedule with { RereadAt = schedule.Now });
        new Rereading(repository, policy, observer, Note).Read(point, manifest, shard, cancellation);

        // Also after a failure, so that one unreadable file does not keep the other shards from being read.
        Change(schedule => schedule with { Rereads = (schedule.Rereads + 1) & int.MaxValue });
    });

    private static string Shortened(string reason) => reason[..Math.Min(reason.Length, ReasonLengthMax)];

    private void Change(Func<BackupSchedule, BackupSchedule> change)
    {
        lock (_gate)
        {
            _schedule = change(_schedule);
        }
    }

    private List<PointName> List(ClusterFacts facts, CancellationToken cancellation)
    {
        var points = repository.Points(facts.Cluster, cancellation);
        var vanishedAt = _schedule.VanishedAt;
        Change(schedule => schedule.Found(points.LastOrDefault()?.Id, repository.Address));
        if (points is [] && _schedule.VanishedAt is { } now && now != vanishedAt)
        {
            observer.Warn($"All restore points of this cluster have vanished from {repository.Address}");
        }

        return points;
    }

    /// <summary>Finds out who has taken the points that this node does not know.</summary>
    private async Task AccountForAsync(ClusterFacts facts, List<PointName> points, CancellationToken cancellation)
    {
        if (_schedule.Strangers(points) is [])
        {
            return;
        }

        // A cluster that remembers no point, as after an upgrade, takes those in the target on trust.
        var isInformed = await ExchangeAsync(cancellation).ConfigureAwait(false) && _schedule.Own is [_, ..];
        if (_schedule.Strangers(points) is [.., var newest] strangers
            && await Blocking.RunAsync(() => Guard.Evaluate(facts, strangers, isInformed, cancellation))
                .ConfigureAwait(false))
        {
            Change(schedule => schedule.Owning(newest));
        }
    }

    private async Task<bool> AnnounceAsync(PointName point, CancellationToken cancellation)
    {
        Change(schedule => schedule.Owning(point));
        return await ExchangeAsync(cancellation).ConfigureAwait(false)
            && _schedule.Own!.Value.Any(own => own.Id == $"{point.Id}");
    }

    private void NoteCopy(Guid id, string? evidence)
    {
        var before = _schedule.CopyWarning;
        var warning = evidence is null ? null : CopyGuard.WarningOf(repository, id);
        Change(schedule => schedule with { CopyWarning = warning });
        if (before is null && warning is not null)
        {
            observer.Warn($"This cluster is not alone in its backups' target, because {evidence}: {warning}");
        }
        else if (before is not null && warning is null)
        {
            _isPointWanted = true;
        }
    }

    private void RecordRetention(ClusterFacts facts, List<PointName> points, CancellationToken cancellation)
    {
        var retention = new Retention(repository.Target, facts.Cluster, cancellation);
        retention.Record(policy.KeepFor, points.LastOrDefault());
        var longer = points.TakeWhile(point => retention.Of(point) > policy.KeepFor).ToList();
        var note = longer is [] ? null
            : $"{longer.Count} restore points are kept for up to {TextOf(retention.Of(longer[0]))}, because they were "
                + "taken under a longer sharded-kv.backup.keep-for, or by a version that did not record it (to keep "
                + $"them only as long as this cluster's setting says: skv backups shorten --from {repository.Argument} "
                + $"--of-cluster {facts.Cluster} --keep-for {TextOf(policy.KeepFor)})";
        Change(schedule => schedule with { RetentionNote = note });

        static string TextOf(TimeSpan time) => time switch
        {
            _ when time.Ticks % TimeSpan.TicksPerDay == 0 => $"{time.Days}d",
            _ when time.Ticks % TimeSpan.TicksPerHour == 0 => $"{(long)time.TotalHours}h",
            _ when time.Ticks % TimeSpan.TicksPerSecond == 0 => $"{(long)time.TotalSeconds}s",
            _ => $"{(long)time.TotalMilliseconds}ms",
        };
    }

    /// <returns>Null if no point is needed.</returns>
    private PointLayout? Plan(
        ClusterFacts facts, List<PointName> points, BackupOptions? request, CancellationToken cancellation)
    {
        if (request is null && !_schedule.NeedsPoint(policy, time.GetUtcNow())
            && repository.TryRead(points[^1], cancellation).Manifest is { } manifest)
        {
            _newest = new(points[^1], manifest);
            return null;
        }

        if (!repository.IsEncrypted && !policy.UnencryptedUsers && request is not { Users: true })
        {
            facts = facts with { Access = null };
        }

        var fullEvery = request is { Full: true } ? TimeSpan.MinValue : policy.FullEvery;
        var order = new PointOrder(facts, points, NoteCut, fullEvery, _schedule.Damaged)
        {
            MayIgnoreParent = _schedule.Failures > 1,
            AnnounceAsync = AnnounceAsync,
        };
        return new PointLayout(cluster, repository, order, time, random);
    }

    private TimeSpan NoteCut(PointName? parent)
    {
        lock (_gate)
        {
            _sinceCut = TimeSpan.Zero;
            return _schedule.AgeOf(parent);
        }
    }

    private async Task<BackupInfo> WriteAsync(PointLayout layout, long began, CancellationToken cancellation)
    {
        var (name, manifest) = await new BackupWriter(cluster, Progress.Unseen, _ => Task.CompletedTask)
            .RunAsync(layout, cancellation).ConfigureAwait(false);
        _newest = new(name, manifest);
        Change(schedule => schedule with
        {
            Newest = name.Id.ToString(),
            NewestAt = schedule.Now - _sinceCut,
            Damaged = schedule.Damaged.RemoveAll(found => manifest.Damaged?.Any(
                noted => (noted.Shard, noted.Point) == (found.Shard, found.Point)) == true),
            Failures = 0,
            Failure = null,
        });
        var point = RestorePoint.Describe(name, manifest);
        observer.Succeeded(point, time.GetElapsedTime(began));
        return point;
    }

    /// <summary>The layers of expired points stay until the next pass, for readers that have no right to hold a point.
    /// </summary>
    private void Prune(ClusterFacts facts, Sweep sweep, CancellationToken cancellation)
    {
        var needsSpace = sweep == Sweep.ForSpace;
        if (!needsSpace && !_schedule.IsPruningDue(policy))
        {
            return;
        }

        string? fault = null;
        try
        {
            if (!Guard.MayDelete(facts.Cluster, cancellation))
            {
                _isPruningPutOff = _schedule.CopyWarning is null;
                return;
            }

            var pruning = new Pruning(repository, facts.Cluster, cancellation);
            if (sweep == Sweep.Now || (sweep == Sweep.IfOverdue && _schedule.IsSweepOverdue(policy)))
            {
                pruning.Sweep();
                Change(schedule => schedule with { SweptAt = schedule.Now });
            }

            var held = ReleaseLeftovers(pruning).Select(hold => hold.Read).ToHashSet();
            var points = repository.Points(facts.Cluster, cancellation);
            pruning.Delete(Expired(facts, points, cancellation).Where(one => !held.Contains(one.Id)));
            if (needsSpace)
            {
                pruning.Sweep();
            }

            SurveySources(facts, cancellation);
        }
        catch (BackupException failure)
        {
            fault = Shortened(failure.Message);
            if (_schedule.Failures == 0)
            {
                observer.Warn($"Expired restore points could not be deleted: {fault}");
            }
        }

        // A pass that has failed is repeated after the next attempt.
        Change(schedule => schedule with { PrunedAt = fault is null ? schedule.Now : null, PruningFailure = fault });
    }

    /// <returns>None while the target has points that are not accounted for.</returns>
    private List<PointName> Expired(ClusterFacts facts, List<PointName> points, CancellationToken cancellation)
    {
        if (points is [] || _schedule.Strangers(points) is not [])
        {
            return [];
        }

        var newest = points.LastOrDefault();
        var now = (newest?.Clock ?? TimeSpan.Zero) + _schedule.AgeOf(newest);
        var expired = PointHistory.Expired(points, now - policy.KeepFor, policy.Interval);
        var retention = new Retention(repository.Target, facts.Cluster, cancellation);
        var longer = PointHistory.KeptLonger(points, expired.Count, retention.Of, now, policy.Interval);
        retention.Forget(oldest: points[0]);
        var others = new OtherHistories(repository, facts, cancellation);
        var kept = others.BeforeRecoveries(points, expired.Count);
        Change(schedule => schedule with { RecoveryNote = others.NoteOn(kept) });
        return [.. expired.Except(kept).Except(longer)];
    }

    private void SurveySources(ClusterFacts facts, CancellationToken cancellation)
    {
        var (warning, note) = new OtherHistories(repository, facts, cancellation).Sources();
        Change(schedule => schedule with { SourceWarning = warning, SourceNote = note });
    }

    /// <returns>The holds whose holders may be alive.</returns>
    private List<PointHold.Held> ReleaseLeftovers(Pruning pruning)
    {
        var (seen, holds) = (_schedule, pruning.Holds());
        if (seen.Holds.IsEmpty || seen.Now - seen.HoldsAt >= PointHold.Lifetime)
        {
            pruning.Release(holds.Where(hold => seen.Holds.Contains(hold.File)));
            holds.RemoveAll(hold => seen.Holds.Contains(hold.File));
            Change(schedule => schedule with
            {
                Holds = [.. holds.Take(HoldsMax).Select(hold => hold.File)],
                HoldsAt = schedule.Now,
            });
        }

        return holds;
    }

    private void Note(DamagedLayer found) =>
        Change(schedule => schedule with { Damaged = schedule.Damaged.Remove(found).Add(found) });
}

using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Backups;

/// <summary>Reads and changes the meta group's <see cref="OriginRecord"/>. Any thread.</summary>
/// <remarks>The record's ancestors are <see cref="OriginLines"/>.</remarks>
internal sealed class ClusterOrigin(ShardedKvExtension node)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>A sign of life may take this long to be written.</summary>
    private static readonly TimeSpan SignSlack = TimeSpan.FromSeconds(1);

    /// <summary>A proposal may get lost, so it is repeated after so many looks.</summary>
    private const int LooksPerProposal = 10;

    /// <summary>The node's own copy; null until it knows its cluster's shards.</summary>
    public MetaState? Known => node.Access.Known.State is { Configurations.IsEmpty: false } state ? state : null;

    /// <summary>Whether an operator's restore holds the cluster, and may write through this node.</summary>
    public bool TakesHeldRows => Known is { Origin.HeldFor: not null } && !RefusesWrites;

    private bool RefusesWrites =>
        node.Settings.Region.Router.RefusesWrites && Known?.IsReadOnly(node.Settings.Node) != false;

    public static ImmutableArray<Ancestor> AncestorsOf(OriginRecord origin) =>
        OriginLines.Read(Encoding.UTF8.GetString(origin.Ancestors.Span).Split('\n'));

    /// <summary>Records that an operator is restoring a backup into the empty cluster, or has done so.</summary>
    /// <param name="ancestors">Its <see cref="OriginLines"/>.</param>
    /// <returns>Null if it is recorded, and otherwise the failure.</returns>
    public async Task<KvReply?> AdoptAsync(string point, string[] ancestors, CancellationToken cancellation)
    {
        if ((PointId.Parse(point) is null && !OriginLines.IsId(point))
            || ancestors.Length is 0 or > OriginLines.CountMax || !ancestors.All(OriginLines.IsValid))
        {
            return new Rejected(
                RejectReason.Malformed,
                $"an origin needs the id of a backup, and 1 to {OriginLines.CountMax} entries that name its ancestors");
        }

        await AwaitSourceAsync(OriginLines.Read(ancestors), cancellation).ConfigureAwait(false);
        var change = ChangeOf(OriginStep.Adopt, point, ancestors);
        return await ChangeAsync(change, IsAdopted, cancellation).ConfigureAwait(false)
            ? null
            : new Unavailable(Known?.Origin.Obstacle ?? "the meta group did not record the origin in time");

        // The beginning of a repeated restore must not replace what the end of the first has recorded.
        bool IsAdopted(OriginRecord origin) => origin.Point == point
            && (ancestors.All(OriginLines.IsId) || origin.Ancestors.Span.SequenceEqual(change.Ancestors.Span));
    }

    /// <summary>Holds the cluster for an operator's restore, or ends that hold. It can be repeated.</summary>
    /// <param name="backup">As <see cref="OriginRecord.HeldFor"/>.</param>
    /// <returns>Null if it is done, and otherwise the failure.</returns>
    public async Task<KvReply?> HoldAsync(string backup, bool isOn, CancellationToken cancellation)
    {
        var id = backup.EndsWith(StoredBackup.PausedSuffix, StringComparison.Ordinal)
            ? backup[..^StoredBackup.PausedSuffix.Length]
            : backup;
        if (backup.Length > 0 && PointId.Parse(id) is null && !OriginLines.IsId(id))
        {
            return new Rejected(RejectReason.Malformed, "the point of a hold must be empty, or the id of a backup");
        }

        if (RefusesWrites)
        {
            return RequestRules.WritesRefused;
        }

        // This node's own copy could lack the hold that is to end, or the end of the one before.
        if (await node.ConfirmedMetaAsync(Patience).ConfigureAwait(false)
            is not MetaConfirmation.Confirmed { State: var state })
        {
            return new Unavailable("the meta group has no leader");
        }

        if (state.FeatureLevel < FeatureLevels.HeldRestores)
        {
            return new Rejected(
                RejectReason.FeatureLevel,
                $"a hold needs feature level {FeatureLevels.HeldRestores}: {FeatureLevels.Remedy}");
        }

        var change = ChangeOf(isOn ? OriginStep.Hold : OriginStep.Release, backup) with { Holds = state.Origin.Holds };
        var wanted = state.Origin.After(change);
        if (isOn && wanted.HeldFor != backup)
        {
            return new Rejected(RejectReason.ShardWritten, "another restore is under way");
        }

        var isKnown = await ChangeAsync(
            change,
            origin => origin.Holds > wanted.Holds || (origin.Holds, origin.HeldFor) == (wanted.Holds, wanted.HeldFor),
            cancellation).ConfigureAwait(false);
        return isKnown ? null : new Unavailable("the meta group did not record the hold or its end in time");
    }

    /// <summary>Gives the cluster that is being copied the time to leave its next sign of life in this one's target.
    /// Otherwise it could be lost before it has, and this copy would pass for its successor.</summary>
    public async Task AwaitSourceAsync(ImmutableArray<Ancestor> ancestors, CancellationToken cancellation)
    {
        if (node.Settings.Backup is not { } settings || ancestors is not [{ Sign: { } stamp } source, ..])
        {
            return;
        }

        var waited = Stopwatch.StartNew();
        try
        {
            using var target = BackupTargets.Open(settings.Target);
            var signs = new LifeSigns(target, source.Cluster, cancellation);
            while (await Blocking.RunAsync(signs.ReadSign).ConfigureAwait(false) is { } sign
                && LifeSign.StampOf(sign) == stamp
                && waited.Elapsed < SignSlack + (sign.Period < LifeSign.PeriodMax ? sign.Period : LifeSign.PeriodMax))
            {
                await Task.Delay(SignSlack / 2, cancellation).ConfigureAwait(false);
            }
        }
        catch (BackupException)
        {
            // A target that cannot be read gets no points of this cluster for now either.
        }
    }

    public static ChangeOrigin ChangeOf(OriginStep step, string text, IEnumerable<string>? ancestors = null) =>
        new(new RequestId(Guid.NewGuid()), step, text, Encoding.UTF8.GetBytes(string.Join('\n', ancestors ?? [])));

    /// <param name="isDecided">Whether the change has been applied, or never can be.</param>
    /// <returns>False if that has not happened in time.</returns>
    public async Task<bool> ChangeAsync(
        ChangeOrigin change, Func<OriginRecord, bool> isDecided, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        for (var looks = 0; Known is not { } state || !isDecided(state.Origin); looks++)
        {
            if (waited.Elapsed > Patience)
            {
                return false;
            }

            if (looks % LooksPerProposal == 0)
            {
                node.Propose(change);
            }

            await Task.Delay(LookInterval, cancellation).ConfigureAwait(false);
        }

        return true;
    }
}

using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Door;

namespace ShardedKv.Node.Data;

/// <summary>Feeds an import with the lines of an export, or with those of one of the node's restore points.</summary>
internal static class Imports
{
    private static readonly OptionNames Names =
        OptionNames.CommandLine with { At = "'at'", Cluster = "skv's --from and --of-cluster" };

    public delegate Task<RepairDocument> Import(DataCall call, StagedExport export);

    /// <param name="source">Where the lines come from, as a sentence begins.</param>
    public static async Task<RepairDocument> RunAsync(
        DataCall call, IAsyncEnumerable<ExportLine> export, Import import, string source)
    {
        var lines = export.GetAsyncEnumerator(call.Cancellation);
        await using var disposing = lines.ConfigureAwait(false);
        await lines.MoveNextAsync().ConfigureAwait(false);
        var staged = new StagedExport(call, lines, source);
        await using var deleting = staged.ConfigureAwait(false);
        return await import(call, staged).ConfigureAwait(false);
    }

    public static async Task<RepairDocument> FromBackupAsync(
        DataCall call, IStoreDoor door, Func<BackupExports, IAsyncEnumerable<ExportLine>> export, Import import)
    {
        var source = door.OpenBackups(Names) ?? throw DataCall.Refused(
            "This node has no scheduled backups. To restore from another backup, give it to skv with --from.");
        try
        {
            call.BeginStep("reading the backup", countsWrites: false);
            var own = (await door.KnownRecordAsync().ConfigureAwait(false))?.Cluster.Value;
            var stored = await Blocking.RunAsync(() => ReadBackup(source, own, call)).ConfigureAwait(false);
            var backup = new BackupExports(stored, _ => { }, call.ReserveAsync, call.Cancellation);
            call.Audited[QueryNames.At] = call.Point = backup.Point;
            return await RunAsync(call, export(backup), import, $"The {backup.Name}").ConfigureAwait(false);
        }
        finally
        {
            await Blocking.RunAsync(source.Dispose).ConfigureAwait(false);
        }
    }

    /// <summary>Other clusters can have points in the same target. Only a point's id leads to one of theirs, unless
    /// this cluster has none yet.</summary>
    private static StoredBackup ReadBackup(BackupSource source, Guid? own, DataCall call)
    {
        var at = call[QueryNames.At];
        var isOwn = PointId.Parse(at ?? "") is null
            && source.Points(call.Cancellation).Exists(point => point.Cluster == own);
        return source.Read(at, isOwn ? $"{own}" : null, withDescendants: false, call.Cancellation);
    }
}

using System.Collections.Concurrent;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Http.Json;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>A new cluster that takes one restore.</summary>
internal sealed class EmptyCluster(ConfigurationDocument configuration) : IBackupCluster
{
    private readonly ConcurrentDictionary<int, Restore> _shards = [];

    public IEnumerable<BackupRow> Rows => _shards.Values.SelectMany(shard => shard.Rows);

    public Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation) =>
        Task.FromResult(configuration);

    public Task<long?> RestoreAsync(Restore part, CancellationToken cancellation) => Task.FromResult<long?>(
        _shards.AddOrUpdate(part.Shard.Value, part, (_, all) => all with { Rows = [.. all.Rows, .. part.Rows] })
            .Rows.Length);

    public Task<T> ExportAsync<T>(
        int shard, string? cut, Func<ExportReader, CancellationToken, Task<T>> read, CancellationToken cancellation,
        bool isSummary = false)
    {
        var all = _shards.GetValueOrDefault(shard);
        var header = ModelCluster.HeaderOf(configuration.Cluster, shard, all?.Floor.Value ?? 0) with
        {
            Restored = all is null ? null : new RestoreMark(all.Id, all.Floor, all.Rows.Length),
        };
        return read(ExportReader.Of(ShardExport.Pieces(header, all?.Rows ?? []), $"shard {shard}"), cancellation);
    }

    public Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task KeepCutAsync(int shard, string cut, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task HoldAsync(string backup, bool isOn, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<byte[]> SaveUsersAsync(CancellationToken cancellation) => throw new NotSupportedException();

    public Task<AccessRestoredDocument> RestoreUsersAsync(
        AccessRestoreDocument request, CancellationToken cancellation) => throw new NotSupportedException();

    public Task<Found?> GetAsync(Key key, CancellationToken cancellation) => throw new NotSupportedException();

    public Task MendCollectionsAsync(CancellationToken cancellation) => throw new NotSupportedException();

    public Task<HeldLock> PauseCleaningAsync(CancellationToken cancellation) => throw new NotSupportedException();
}

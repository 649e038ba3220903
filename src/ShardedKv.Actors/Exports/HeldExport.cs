using ShardedKv.Engine.Backups;

namespace ShardedKv.Actors.Exports;

/// <summary>A shard whose rows are read straight from a snapshot of its store, until this is disposed.</summary>
internal sealed class HeldExport(ShardExport export, IDisposable snapshot) : IDisposable
{
    public ShardExport Export => export;

    public void Dispose() => snapshot.Dispose();
}

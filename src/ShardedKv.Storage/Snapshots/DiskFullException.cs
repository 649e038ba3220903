using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Snapshots;

/// <summary>The cause of a <see cref="StoreException"/> by which <see cref="DiskBudget"/> has refused a file.</summary>
internal sealed class DiskFullException(string message) : Exception(message);

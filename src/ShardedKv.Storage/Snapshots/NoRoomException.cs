using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Snapshots;

/// <summary>The cause of a <see cref="StoreException"/> by which <see cref="DiskRoom"/> has refused a file.</summary>
internal sealed class NoRoomException(string message) : Exception(message);

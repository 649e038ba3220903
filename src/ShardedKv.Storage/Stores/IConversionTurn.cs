using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Stores;

/// <summary>The node's permission to convert one SQLite store to RocksDB, with what that needs. Disposing of it lets
/// the next store have its turn, and deletes whichever of the two stores is not the replica's.</summary>
internal interface IConversionTurn : IDisposable
{
    /// <summary>Where the new store is built.</summary>
    string Path { get; }

    long BytesPerSecond { get; }

    /// <summary>Called before so many more bytes are written.</summary>
    /// <exception cref="StoreException">The disk has no room for them.</exception>
    void Grow(long bytes);

    /// <summary>Makes the new store the replica's, durably.</summary>
    /// <returns>False if the replica has another store by now.</returns>
    /// <exception cref="StoreException">It is not known which of the two a crash would leave.</exception>
    /// <exception cref="IOException">The disk refused, and the old store is still the replica's.</exception>
    bool TrySwitch();

    /// <summary>The conversion is given up, and the old store stays in use.</summary>
    void Failed(Exception cause);
}

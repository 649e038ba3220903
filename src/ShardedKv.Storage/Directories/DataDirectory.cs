using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>A node's identity and what it hosts, on disk. Every change is durable when its method returns. Thread-safe.</summary>
/// <remarks>Holds LOCK, FORMAT, node.manifest, the journal and a store for each replica. The incarnation is made with the directory:
/// a node whose directory was lost comes back as another.</remarks>
internal sealed class DataDirectory : IDisposable
{
    private readonly object gate = new();
    private readonly DirectoryLock heldLock;
    private NodeManifest manifest;
    private volatile bool allowsRocksDb;
    private bool disposed;

    private DataDirectory(string path, DirectoryLock heldLock, NodeName node)
    {
        Path = path;
        this.heldLock = heldLock;

        // RocksDB would find out only later that this file system cannot sync a directory.
        DiskSync.OfDirectory(path);
        manifest = DirectoryContents.Load(path, node);
        DirectoryDisk.RequireReadable(System.IO.Path.Combine(path, StoreDirectories.Name));
        DirectoryDisk.RequireReadable(LogPath);
        StoreDirectories.Align(path, manifest);
        PrivateFiles.CloseContentsToOthers(path);
        allowsRocksDb = FormatFile.AllowsRocksDb(path);
        StoreDirectories.RequireEngines(path);
    }

    public string Path { get; }

    public NodeName Node => manifest.Node;

    public DirectoryId Incarnation => manifest.Incarnation;

    /// <summary>Null while the node is fresh.</summary>
    public ClusterId? Cluster => Bootstrap?.Cluster;

    /// <summary>Null while the node is fresh.</summary>
    public BootstrapRecord? Bootstrap => Volatile.Read(ref manifest).Bootstrap;

    /// <summary>In the order of the groups.</summary>
    public IReadOnlyList<HostedReplica> ReplicaRecords => [.. Volatile.Read(ref manifest).Replicas.Values];

    /// <summary>A file for the SQLite journal of all replicas; the directory is there.</summary>
    public string JournalPath => System.IO.Path.Combine(Path, "journal.db");

    /// <summary>A directory for the segmented log of all replicas; it need not be there.</summary>
    public string LogPath => System.IO.Path.Combine(Path, "journal");

    /// <summary>What kind of journal has the replicas' events; null before the first start, and in directories of an older version.</summary>
    public string? Journal => Volatile.Read(ref manifest).Journal;

    /// <summary>Whether stores may be kept in RocksDB here. From any thread.</summary>
    internal bool AllowsRocksDb => allowsRocksDb;

    /// <summary>Opens, or creates when the path is absent or empty.</summary>
    /// <exception cref="DataDirectoryException">Any refusal.</exception>
    public static DataDirectory Open(string path, NodeName node)
    {
        ArgumentException.ThrowIfNullOrEmpty(node.Value, nameof(node));
        var fullPath = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        DirectoryDisk.RequireUsablePath(fullPath);
        return DirectoryDisk.Use(fullPath, () =>
        {
            Durably.CreateDirectory(fullPath, isPrivate: true);
            var heldLock = DirectoryLock.Take(fullPath);
            try
            {
                return new DataDirectory(fullPath, heldLock, node);
            }
            catch
            {
                heldLock.Dispose();
                throw;
            }
        });
    }

    /// <summary>Whose directory it is, without opening it.</summary>
    /// <returns>Null: it is absent, or new.</returns>
    /// <exception cref="DataDirectoryException">It cannot be read, or is damaged.</exception>
    public static NodeName? NodeIn(string path)
    {
        var fullPath = System.IO.Path.GetFullPath(path);
        return DirectoryDisk.Use(fullPath, () => File.Exists(System.IO.Path.Combine(fullPath, NodeManifestFile.Name)) ? NodeManifestFile.Read(fullPath).Node : (NodeName?)null);
    }

    /// <summary>Whether a node has opened the directory, even if it is damaged by now.</summary>
    internal static bool IsUsed(string path) =>
        File.Exists(System.IO.Path.Combine(path, FormatFile.Name))
        || File.Exists(System.IO.Path.Combine(path, NodeManifestFile.Name));

    /// <summary>Whether a running node has the directory open.</summary>
    internal static bool IsLocked(string path)
    {
        try
        {
            DirectoryDisk.Use(path, () => DirectoryLock.Take(path)).Dispose();
            return false;
        }
        catch (DataDirectoryException refused) when (refused.Kind == DataDirectoryRefusal.LockedByAnotherProcess)
        {
            return true;
        }
    }

    /// <summary>The file of a hosted replica's store; its directory is there.</summary>
    /// <exception cref="ArgumentException">The replica is not hosted.</exception>
    public string StorePath(GroupId group, ReplicaId replica) =>
        Volatile.Read(ref manifest).Replicas.TryGetValue(group, out var hosted) && hosted.Replica == replica
            ? StoreDirectories.FilePath(Path, group, replica)
            : throw new ArgumentException($"{replica} of {group} is not hosted here", nameof(replica));

    /// <summary>Takes the record when fresh; the same again changes nothing.</summary>
    /// <exception cref="DataDirectoryException"><see cref="DataDirectoryRefusal.OtherCluster"/>: another record is here.</exception>
    public void SaveBootstrap(BootstrapRecord record)
    {
        lock (gate)
        {
            if (record.Equals(manifest.Bootstrap))
            {
                return;
            }

            if (manifest.Bootstrap is { } here)
            {
                throw new DataDirectoryException(
                    DataDirectoryRefusal.OtherCluster,
                    Path,
                    here.Cluster == record.Cluster
                        ? $"it holds a different bootstrap record for cluster {here.Cluster}"
                        : $"it belongs to cluster {here.Cluster}, not to {record.Cluster}",
                    "Give the node an empty directory, or correct its settings");
            }

            // The manifest decides; an opening repairs a FORMAT that a crash left behind it.
            Save(manifest with { Bootstrap = record });
            DirectoryDisk.Use(Path, () => FormatFile.Write(Path, record.Cluster));
        }
    }

    /// <summary>Keeps the newest state of g0 that this node was told, in the place of the one before.</summary>
    public void SaveMeta(ReadOnlyMemory<byte> state)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(disposed, this);
            DirectoryDisk.Use(Path, () => KeptMetaFile.Write(Path, state.Span));
        }
    }

    /// <returns>The state of the last <see cref="SaveMeta"/>; null when there was none, or it is damaged: any peer tells it again.</returns>
    public byte[]? LoadMeta() => DirectoryDisk.Use(Path, () => KeptMetaFile.Read(Path));

    /// <summary>Durably replaces a file of the directory.</summary>
    /// <returns>False if the directory has been closed. It may then belong to another process or user.</returns>
    internal bool TryReplace(string name, ReadOnlySpan<byte> bytes)
    {
        lock (gate)
        {
            if (!disposed)
            {
                Durably.Replace(System.IO.Path.Combine(Path, name), bytes);
            }

            return !disposed;
        }
    }

    /// <summary>Keeps what this node has promised while its cluster is founded, in the place of what was there.</summary>
    public void SaveFormation(string text)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(disposed, this);
            DirectoryDisk.Use(Path, () => FormationFile.Write(Path, text));
        }
    }

    /// <returns>What the last <see cref="SaveFormation"/> kept; null: nothing.</returns>
    /// <exception cref="DataDirectoryException">It is damaged: without it this node could help to found a second cluster.</exception>
    public string? LoadFormation() => DirectoryDisk.Use(Path, () => FormationFile.Read(Path));

    /// <summary>Remembers the kind of journal that has the replicas' events. The same again changes nothing.</summary>
    /// <exception cref="InvalidOperationException">It is another.</exception>
    public void SaveJournal(string kind)
    {
        lock (gate)
        {
            if (manifest.Journal == kind)
            {
                return;
            }

            if (manifest.Journal is not null)
            {
                throw new InvalidOperationException(
                    $"the directory uses the journal '{manifest.Journal}' and cannot switch to '{kind}'");
            }

            // A version that knows nothing of kinds is told so by FORMAT, not by a manifest that it takes for damaged.
            DirectoryDisk.Use(Path, () => FormatFile.Write(Path, Cluster));
            Save(manifest with { Journal = kind });
        }
    }

    /// <summary>From now on, versions that do not know RocksDB stores refuse the directory.</summary>
    internal void AllowRocksDb()
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(disposed, this);
            DirectoryDisk.Use(Path, () => FormatFile.Write(Path, Cluster));
            allowsRocksDb = true;
        }
    }

    /// <summary>Hosts a replica. The same again changes nothing, or finishes what the disk refused half-way.</summary>
    /// <exception cref="DataDirectoryException"><see cref="DataDirectoryRefusal.Tombstoned"/>: it, or a later one, was removed
    /// here.</exception>
    /// <exception cref="InvalidOperationException">Another replica of the group is hosted, or this one otherwise.</exception>
    public void AddReplica(HostedReplica replica)
    {
        lock (gate)
        {
            if (manifest.Replicas.TryGetValue(replica.Group, out var hosted))
            {
                if (hosted == replica)
                {
                    DirectoryDisk.Use(Path, () => StoreDirectories.Create(Path, replica));
                    return;
                }

                throw new InvalidOperationException($"cannot host {replica}, because {hosted} is already hosted here");
            }

            var tombstone = manifest.Tombstone(replica.Group);
            if (!Engine.Bootstrap.Tombstone.Allows(replica.Replica, tombstone))
            {
                throw new DataDirectoryException(
                    DataDirectoryRefusal.Tombstoned,
                    Path,
                    $"{replica.Replica} of {replica.Group} cannot be hosted, "
                    + $"because the replicas up to {tombstone} were removed from this node",
                    "Let the meta group issue a new replica number");
            }

            Save(manifest.With(replica));
            DirectoryDisk.Use(Path, () => StoreDirectories.Create(Path, replica));
        }
    }

    /// <summary>The highest replica number of the group that was removed here: nothing is created at or below it. default when none
    /// was.</summary>
    public ReplicaId Tombstone(GroupId group) => Volatile.Read(ref manifest).Tombstone(group);

    /// <summary>Leaves a tombstone, then deletes the store, which must be closed. A replica that is not hosted leaves a tombstone
    /// too. What the disk refuses to delete goes at the next opening.</summary>
    /// <exception cref="InvalidOperationException">An older replica of the group is hosted: remove that first.</exception>
    public void Remove(GroupId group, ReplicaId replica)
    {
        lock (gate)
        {
            if (manifest.Replicas.TryGetValue(group, out var hosted) && hosted.Replica < replica)
            {
                throw new InvalidOperationException($"{hosted.Replica} of {group} is hosted and older than {replica}");
            }

            Save(manifest.Without(group, replica));
            DirectoryDisk.Use(Path, () => StoreDirectories.Delete(Path, group, replica));
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            if (!disposed)
            {
                disposed = true;
                heldLock.Dispose();
            }
        }
    }

    private void Save(NodeManifest changed)
    {
        ObjectDisposedException.ThrowIf(disposed, this);
        DirectoryDisk.Use(Path, () => NodeManifestFile.Write(Path, changed));
        Volatile.Write(ref manifest, changed);
    }
}

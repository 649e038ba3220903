using System.Buffers;
using System.Collections.Concurrent;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Backups.Restoring;

/// <summary>What a cluster has before a restore of all keys. It tells an application's data from the rows that an
/// application writes by itself when it starts. The class is thread-safe.</summary>
/// <param name="backup">Rows of its journals and collections matter most, because they cannot be mixed.</param>
internal sealed class ClusterContents(BackedUpJournals backup)
{
    /// <summary>The field of a reminder's row in persistence.proto that says how it repeats.</summary>
    private const int RepeatsField = 7;

    private const int KeyRingNameLength = 32;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    private readonly ConcurrentDictionary<int, List<Key>> _definitions = [];

    /// <summary>A shard with something that the application did not write by itself; null if there is none.</summary>
    public int? ShardWithData { get; private set; }

    /// <summary>One of the backup's journals that has events or snapshots here.</summary>
    public string? UsedJournal { get; private set; }

    /// <summary>One of the backup's journals from which an actor of a running process has recovered here.</summary>
    public string? RecoveredJournal { get; private set; }

    /// <summary>One of the backup's journals that has another number of partitions here.</summary>
    public string? OtherLayout { get; private set; }

    /// <summary>One of the backup's collections that has values here.</summary>
    public string? UsedCollection { get; private set; }

    /// <summary>By shard, the definitions and offsets that the cluster has for the backup's journals and collections.
    /// </summary>
    public IReadOnlyDictionary<int, List<Key>> Definitions => _definitions;

    /// <summary>Reads as much of a shard as matters.</summary>
    /// <param name="mayHaveData">False stops at the first row of data, which is then reason enough to refuse.</param>
    public async Task<bool> ReadAsync(int shard, ExportReader reader, bool mayHaveData, CancellationToken cancellation)
    {
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
            foreach (var row in reader.Rows)
            {
                if (IsData(shard, row))
                {
                    ShardWithData ??= shard;
                    if (!mayHaveData || row.Key >= ReservedKeys.Range.To!.Value)
                    {
                        return true;
                    }
                }
            }
        }

        return true;
    }

    /// <summary>Data Protection makes a key at the first start. It stays beside the restored ones, because the running
    /// application goes on using it.</summary>
    private static bool IsOfKeyRing(BackupRow row) => row.Value.Span.StartsWith("<key id=\""u8)
        && row.Key.Span.Length > KeyRingNameLength && !row.Key.Span[^KeyRingNameLength..].ContainsAnyExcept(HexDigits);

    /// <summary>An application may set a repeating reminder at every start.</summary>
    private static bool Repeats(BackupRow reminder) => new WireReader(reminder.Value).TrySeek(RepeatsField, out _);

    private bool IsData(int shard, BackupRow row)
    {
        if (ApplicationKey.DefinedCollectionOf(row.Key) is { } defined)
        {
            NoteDefinition(shard, row, backup.HasCollection(defined));
            return false;
        }

        if (CollectionKeys.NameInContent(row.Key) is { } filled && backup.HasCollection(filled))
        {
            UsedCollection = filled;
        }

        if (!ApplicationKey.TryRead(row.Key, out var key))
        {
            return !IsOfKeyRing(row);
        }

        if (key.IsOfQueue)
        {
            return key.Kind == 'f' || (key.Kind == 'n' && !Repeats(row));
        }

        var layout = backup.LayoutOf(key.Journal);
        switch (key.Kind)
        {
            case 'b' or 'd' or 'e' or 'g' or 'h' or 'i' or 'o' or 's' or 't' or 'y':
                UsedJournal = layout is null ? UsedJournal : key.Journal;
                return true;
            case 'v' when layout is not null && !key.Rest.IsEmpty:
                RecoveredJournal = key.Journal;
                break;

            // A row that expires is one that an interrupted restore has removed.
            case 'l' when layout is not null && row.ExpiresIn is null && !row.Value.Span.SequenceEqual(layout):
                OtherLayout = key.Journal;
                break;
        }

        NoteDefinition(shard, row, layout is not null);
        return false;
    }

    private void NoteDefinition(int shard, BackupRow row, bool isOfBackup)
    {
        if (isOfBackup)
        {
            _definitions.GetOrAdd(shard, _ => []).Add(Key.Of(row.Key.Span.ToArray()));
        }
    }
}

using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>What is wrong with a collection. The letters are stored.</summary>
internal enum NoteKind
{
    /// <summary>A build or a migration could not add a value to an index.</summary>
    FailedBuild = 'b',

    /// <summary>A program computes other fields than an index has stored. Each index has its own such note.
    /// </summary>
    Changed = 'c',

    /// <summary>A recovery or a restore has left two values with the same unique field.</summary>
    Duplicate = 'd',

    /// <summary>After a recovery or a restore, global indexes may lack values until they are migrated.</summary>
    Unchecked = 'u',
}

/// <param name="Index">The name of the index that it concerns; empty if it concerns all.</param>
internal sealed record CollectionNote(NoteKind Kind, string Index, string Text);

/// <summary>Keeps the newest note of each kind for health and for <c>skv collections</c>.</summary>
internal sealed class CollectionNotes(CollectionStore store)
{
    private const int LettersMax = 2_000;

    /// <summary>The notes of all collections, with the collections' names.</summary>
    public static IAsyncEnumerable<(string Collection, CollectionNote Note)> AllAsync(
        IKvStore store, ReadTier tier, CancellationToken cancellation) =>
        KvStore.Of(store).RowsAsync(new Scan(CollectionKeys.AllNotes) { Tier = tier }, cancellation).Select(
            row => (CollectionKeys.NameInNote(row.Key) ?? "", Decode((NoteKind)row.Key.Span[^1], row.Value)));

    /// <summary>The same for health. It wakes no group.</summary>
    public static ValueTask<List<(string Collection, CollectionNote Note)>> FirstAsync(IKvStore store, int count) =>
        AllAsync(store, ReadTier.Eventual, CancellationToken.None).Take(count).ToListAsync();

    public async Task<CollectionNote?> ReadAsync(NoteKind kind, CancellationToken cancellation) =>
        await store.Whole.ReadAsync(store.Keys.Note((char)kind), cancellation).ConfigureAwait(false) is { } found
            ? Decode(kind, found.Value)
            : null;

    public async Task<List<CollectionNote>> ReadAllAsync(NoteKind kind, CancellationToken cancellation) =>
        kind == NoteKind.Changed
            ? await store.Whole.RowsAsync(new Scan(store.Keys.OwnNotes), cancellation)
                .Where(row => row.Key.Span[^1] == (byte)kind).Select(row => Decode(kind, row.Value))
                .ToListAsync(cancellation).ConfigureAwait(false)
            : await ReadAsync(kind, cancellation).ConfigureAwait(false) is { } only ? [only] : [];

    /// <summary>Puts ask this, so any replica may answer.</summary>
    public async Task<bool> HasDuplicateAsync(CancellationToken cancellation) =>
        await store.Whole.SendAsync(
            new Get(store.Keys.Note((char)NoteKind.Duplicate)) { Tier = ReadTier.Eventual }, cancellation)
            .ConfigureAwait(false) is Found;

    public async Task WriteAsync(CollectionNote note, CancellationToken cancellation)
    {
        var text = $"{note.Index}\n{note.Text[..Math.Min(note.Text.Length, LettersMax)]}";
        await SendAsync(new Put(KeyOf(note), Encoding.UTF8.GetBytes(text)), cancellation).ConfigureAwait(false);
    }

    /// <param name="isSettled">Null removes any note of the kind.</param>
    public async Task RemoveAsync(NoteKind kind, Func<CollectionNote, bool>? isSettled, CancellationToken cancellation)
    {
        foreach (var note in await ReadAllAsync(kind, cancellation).ConfigureAwait(false))
        {
            if (isSettled?.Invoke(note) != false)
            {
                await SendAsync(new Delete(KeyOf(note)), cancellation).ConfigureAwait(false);
            }
        }
    }

    private static CollectionNote Decode(NoteKind kind, ReadOnlyMemory<byte> bytes)
    {
        var lines = Encoding.UTF8.GetString(bytes.Span).Split('\n', 2);
        return new(kind, lines[0], lines[^1]);
    }

    private Key KeyOf(CollectionNote note) =>
        store.Keys.Note((char)note.Kind, note.Kind == NoteKind.Changed ? note.Index : "");

    private ValueTask<KvReply> SendAsync(KvWrite write, CancellationToken cancellation) =>
        store.Whole.SendAsync(new Transaction([], [write], []), cancellation);
}

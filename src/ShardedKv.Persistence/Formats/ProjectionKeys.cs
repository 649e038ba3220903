using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of one projection.</summary>
/// <remarks>Their hash tag is the projection's name, so a read model with the same tag is committed in one shard.
/// Their kinds are capital letters, because the name may also be the tag of the index or of a partition.</remarks>
internal sealed class ProjectionKeys(string journal, string name)
{
    private readonly KeySpace _space = new(journal, name);

    public string Journal => journal;

    public string Name => name;

    /// <summary>Whether the keys of the slices are those of a rebuild, which have other kinds.</summary>
    public bool IsOfRebuild { get; private init; }

    public ProjectionKeys OfRebuild => new(journal, name) { IsOfRebuild = true };

    /// <summary>All rows of the slices: their offsets, their notes, their gate and its plans.</summary>
    public KeyRange[] OfSlices =>
        [KeyRange.Prefix(_space.Stored(IsOfRebuild ? 'B' : 'S')), Notes, KeyRange.Only(Gate), Plans];

    /// <summary>Holds a <see cref="GateRow"/>.</summary>
    public Key Gate => _space.Stored(IsOfRebuild ? 'H' : 'G');

    public KeyRange Plans => KeyRange.Prefix(_space.Stored(IsOfRebuild ? 'C' : 'A'));

    /// <summary>The lock of the process that takes a rebuild through its stages.</summary>
    public Key RebuildLock => _space.Stored('U');

    /// <summary>Holds the <see cref="ProjectionRow"/>.</summary>
    public Key Control => _space.Watchable('P');

    /// <summary>Holds the name, among those of the journal's other projections.</summary>
    public Key Listed => new KeySpace(journal, "index").Stored('N', Encoding.UTF8.GetBytes(name));

    /// <summary>The <see cref="Listed"/> keys of all projections.</summary>
    public static KeyRange ListOf(string journal) => KeyRange.Prefix(new ProjectionKeys(journal, "").Listed);

    /// <summary>Which slice handles a persistence ID. This is part of the stored format.</summary>
    public static int SliceOf(string persistenceId, int slices) =>
        slices == 1 ? 0 : (int)(RoutingKey.Of(Encoding.UTF8.GetBytes(persistenceId)).Value % (uint)slices);

    /// <summary>Holds a <see cref="SliceRow"/>.</summary>
    public Key Slice(int slice) => _space.Stored(IsOfRebuild ? 'B' : 'S', [(byte)slice]);

    /// <summary>Each commit of a slice writes it, for those who wait for an event. It holds a <see cref="SignalRow"/>,
    /// which is empty for a large event.</summary>
    public Key Signal(int slice) => _space.Watchable('W', [(byte)slice]);

    /// <summary>The rows that hold the writes of a large event.</summary>
    public NumberedKeys Plan(long plan) => new(_space.Stored(IsOfRebuild ? 'C' : 'A', JournalKeys.BytesOf(plan)));

    public HiddenModel HiddenModel(string prefix) => new($"{journal}/{name}", prefix);

    /// <summary>The lock of the process that runs a slice.</summary>
    public Key Lock(int slice, int version) =>
        _space.Stored(IsOfRebuild ? 'L' : 'K', [(byte)slice, .. version == 0 ? [] : JournalKeys.BytesOf(version)]);

    /// <summary>A lock that all members with this version wait for, so that it is taken while any of them runs.
    /// </summary>
    public Key Presence(int version) => _space.Stored('V', JournalKeys.BytesOf(version));

    /// <summary>Each holds a <see cref="SkipRow"/>, under the event's offset.</summary>
    public NumberedKeys Skips => new(_space.Stored('J'));

    public KeyRange Notes => KeyRange.Prefix(_space.Stored(IsOfRebuild ? 'Q' : 'O'));

    public static NoteKind KindOf(Key note) => (NoteKind)note.Span[^2];

    /// <summary>Holds a <see cref="ProjectionNote"/>.</summary>
    public Key Note(NoteKind kind, int slice) => _space.Stored(IsOfRebuild ? 'Q' : 'O', [(byte)kind, (byte)slice]);
}

/// <summary>The numbers are part of the stored format.</summary>
internal enum NoteKind
{
    /// <summary>Events were gone before a slice got to them.</summary>
    Gap = 1,

    /// <summary>An older version has handled events of a slice after a newer one had.</summary>
    OlderVersion = 2,

    /// <summary>A slice's handler has not returned.</summary>
    Hang = 3,

    /// <summary>A member does not run the projection, because it defines it differently.</summary>
    Refusal = 4,

    /// <summary>An entity has come back with events that may differ from those that were handled. The note has the
    /// revision of <see cref="IndexKeys.Differs"/> in place of its last offset.</summary>
    OtherEvents = 5,
}

using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of one projection.</summary>
/// <remarks>Their hash tag is the projection's name, so a read model with the same tag is committed in one shard.
/// Their kinds are capital letters, because the name may also be the tag of the index or of a partition.</remarks>
internal sealed class ProjectionKeys(string journal, string name)
{
    private readonly KeySpace _space = new(journal, name);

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
    public Key Slice(int slice) => _space.Stored('S', [(byte)slice]);

    /// <summary>The lock of the process that runs a slice.</summary>
    public Key Lock(int slice) => _space.Stored('K', [(byte)slice]);
}

using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Where a rebuild keeps a projection's new read model. The handler goes on using the usual names, and its
/// transaction translates them. The hidden names are part of the stored format.</summary>
/// <remarks>A hidden name ends with the usual one, so it keeps its hash tag and its order.</remarks>
/// <param name="owner">Names the journal and the projection, without braces.</param>
/// <param name="prefix">The read model's prefix.</param>
internal sealed class HiddenModel(string owner, string prefix)
{
    /// <summary>The names of all hidden collections begin with this.</summary>
    public const string CollectionsStart = "~rebuild/";

    private readonly byte[] _prefix = Encoding.UTF8.GetBytes(prefix);

    /// <summary>Stands in front of the model's plain keys. It is protected, so listings and watches pass over them.
    /// </summary>
    public KeyPrefix Keys { get; } = new(Key.Of(CollectionKeys.Space(Encoding.UTF8.GetBytes($".h{owner}/"))));

    /// <summary>Stands in front of the names of the model's collections.</summary>
    public KeyPrefix Names { get; } = new(Key.FromText($"{CollectionsStart}{owner}/"));

    /// <summary>The hidden model's keys and the contents of its collections, each with the range that readers see.
    /// </summary>
    public IEnumerable<(KeyRange Hidden, KeyRange Visible)> Ranges =>
    [
        (KeyRange.Prefix(Keys.Bytes), KeyRange.Prefix(prefix)),
        (CollectionKeys.ContentsUnder(TextKeys.TextOf(Names.Bytes)), CollectionKeys.ContentsUnder(prefix)),
    ];

    /// <summary>The view through which a key, or the keys with a prefix, are read. It differs from the store only in a
    /// handler that works on a hidden model, whose listings would otherwise show the old model.</summary>
    public static KvStore ViewOf(IKvStore store, string key)
    {
        var view = KvStore.Of(store);
        if (KvTransaction.Ambient?.Hidden is not { } hidden)
        {
            return view;
        }

        var own = view.Options.Prefix.GetValueOrDefault().Bytes.Span;
        var moved = new KeyPrefix(Key.Of((byte[])[.. hidden.Keys.Bytes.Span, .. own]));
        return hidden.Has([.. own, .. Encoding.UTF8.GetBytes(key)])
            ? new(view.Whole, view.Options with { Prefix = moved })
            : view;
    }

    /// <summary>Whether a plain key or a collection's name belongs to the read model.</summary>
    public bool Has(ReadOnlySpan<byte> name) => name.StartsWith(_prefix);

    /// <summary>The hidden key in place of one that readers see. Keys outside of the model stay as they are.</summary>
    public Key Hide(Key key) => CollectionKeys.IsValue(key.Span, out var name, out var id) && Has(name)
        ? new CollectionKeys(Names.Add(Key.Of(name.ToArray()))).Value(id)
        : Has(key.Span) ? Keys.Add(key) : key;

    /// <summary>The key that readers see in place of a hidden one. Other keys stay as they are.</summary>
    public Key Reveal(Key key) => key.Span.StartsWith(Keys.Bytes.Span)
        ? Keys.Remove(key)
        : CollectionKeys.WithoutNameStart(key, Names.Bytes.Span);
}

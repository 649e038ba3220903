using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>A key was written, was deleted or expired.</summary>
public sealed class KvChange
{
    private readonly KeyChange _change;
    private readonly IKvSerializer _serializer;

    /// <param name="change">Its value is the content, even of a large value.</param>
    internal KvChange(KeyChange change, IKvSerializer serializer) =>
        (_change, _serializer, Key) = (change, serializer, TextKeys.TextOf(change.Key));

    /// <summary>The key, without the prefix of the view that watches it.</summary>
    public string Key { get; }

    /// <summary>What happened to the key.</summary>
    public ChangeKind Kind => _change.Kind;

    /// <summary>True if the key was deleted or has expired.</summary>
    public bool IsRemoved => Kind != ChangeKind.Put;

    /// <summary>
    /// True if <see cref="ValueAs"/> has a value to convert. False for a removal, and for a value of more than 64 KiB
    /// that has been replaced since, in which case a later change of the key follows. It is also false for a value that
    /// is longer than <see cref="KvStore.ValueBytesMax"/>.
    /// </summary>
    public bool HasValue => _change.Value is not null;

    /// <summary>The key's new revision, or the revision of its removal.</summary>
    public Revision Revision => _change.Revision;

    /// <summary>Roughly the memory that it holds.</summary>
    internal int Bytes => _change.Key.Memory.Length + (_change.Value?.Length ?? 0);

    /// <summary>
    /// Converts the new value. Each key can have a type of its own, and a value that cannot be converted does not end
    /// the watch.
    /// </summary>
    /// <returns>The value, or the type's default if the key was removed.</returns>
    /// <exception cref="KvValueException">
    /// The value is not a <typeparamref name="T"/>, or the key was written and <see cref="HasValue"/> is false.
    /// </exception>
    public T? ValueAs<T>() => _change.Value switch
    {
        { } bytes => _serializer.Decode<T>(_change.Key, bytes),
        null when IsRemoved => default,
        null => throw new KvValueException(
            $"This change of '{_change.Key}' lacks its value, which is too large for a watch or has been replaced. "
            + "Check HasValue first."),
    };

    public override string ToString() => $"{Kind} {_change.Key} at {Revision}";
}

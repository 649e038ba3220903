using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>One part of a request's footprint: a key, a range of keys or a lock that it reads or writes.</summary>
/// <param name="Subject"><see cref="Subject.Key"/>, <see cref="Subject.Range"/> or <see cref="Subject.Lock"/>.</param>
/// <param name="Key">The key, or the name of the lock.</param>
internal readonly record struct Touch(Subject Subject, Access Access, Key Key, KeyRange? Range = null)
{
    public static Touch OfKey(Key key, Access access) => new(Subject.Key, access, key);

    public static Touch OfLock(Key name, Access access) => new(Subject.Lock, access, name);

    public static Touch OfLocks(KeyRange names) => new(Subject.Lock, Access.Read, default, names);

    public static Touch OfRange(KeyRange range, Access access) => new(Subject.Range, access, default, range);
}

/// <summary>What a request is about.</summary>
internal enum Subject
{
    /// <summary>The one key in <see cref="KvRequest.Key"/>.</summary>
    Key,

    /// <summary>The lock that <see cref="KvRequest.Key"/> names.</summary>
    Lock,

    Range,

    /// <summary>Several keys that are handled independently.</summary>
    ManyKeys,

    /// <summary>The keys of operations that are applied together.</summary>
    Operations,

    /// <summary>Entities in the journal's partition that <see cref="KvRequest.Key"/> names.</summary>
    Entities,

    /// <summary>A whole shard, or its bookkeeping.</summary>
    Shard,
}

[Flags]
internal enum Access
{
    Read = 1,
    Write = 2,
    ReadWrite = Read | Write,
}

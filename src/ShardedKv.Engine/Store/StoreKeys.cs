using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Store;

/// <summary>Defines the layout of the keys in a replica's store. All numbers are big-endian, so that byte order is
/// numeric order. The numbers in parentheses below are lengths in bytes.</summary>
/// <remarks>
/// <para>The group's own records begin with 0x00 and a byte for their kind. A shard's record and the hash of its data
/// add keyspace (4), shard (4) and generation (8). A duty to collect has the same layout, with the configuration's
/// number for the generation. The index rows of collections are also among the group's records.</para>
/// <para>A shard's data begins with the shard prefix: 0x01, keyspace (4), shard (4) and generation (8). The generation
/// ensures that deleting an old copy of a shard can never touch a newer one. A key without this prefix is called a
/// relative key. It consists of the row's kind (1) and a part that depends on the kind.</para>
/// <para>For a value or a transaction's lock, that part is the user's key. For a session, it is the opening time (8)
/// and the ID (16). For an expiry row, it is the expiry time (8) and the user's key. For the watchers' change history,
/// it is the revision (8) of the row's last change. For a transaction, it is the ID (16). For a named lock, it is the
/// name, which follows a time (8) in the lock's expiry row.</para>
/// <para>Stored answers follow the sessions: their keys have 0xFF and then a session's opening time and ID. An answer's
/// index row is keyed by the ID (16) alone.</para>
/// </remarks>
internal static class StoreKeys
{
    private const byte GroupRecords = 0x00;
    private const byte ShardData = 0x01;
    private const byte NamedLockKind = 0x00;
    private const byte SessionKind = 0x01;
    private const byte ValueKind = 0x02;
    private const byte ExpiryKind = 0x03;
    private const byte ChangesKind = 0x07;
    private const byte NamedLockTimeKind = 0x08;
    private const byte AnswerIndexKind = 0x09;

    /// <summary>Marks the key of a stored answer. No session's opening time begins with this byte, because no time is
    /// negative.</summary>
    private const byte AnswerMark = 0xFF;

    /// <summary>The kind of row for a transaction's prepared part, which waits for the decision.</summary>
    internal const byte PreparedKind = 0x04;

    /// <summary>The kind of row for a key that a transaction has locked.</summary>
    internal const byte LockKind = 0x05;

    /// <summary>The kind of row for a transaction's decision.</summary>
    internal const byte DecidedKind = 0x06;
    private const int TransactionBytes = 16;
    private const int PrefixBytes = 18;
    private const int RecordBytes = 18;
    private const int SessionRestBytes = 24;

    /// <summary>The length of <see cref="ShardPrefix"/>.</summary>
    internal const int ShardPrefixBytes = PrefixBytes - 1;

    /// <summary>All stored keys lie in [this, <see cref="End"/>).</summary>
    internal static readonly byte[] First = [GroupRecords];
    internal static readonly byte[] End = [ShardData + 1];

    /// <summary>The start of the shards' data. The group's own records lie below this key.</summary>
    internal static readonly byte[] ShardsDataFirst = [ShardData];

    internal static readonly byte[] Group = [GroupRecords, 0x01];
    internal static readonly byte[] LogTime = [GroupRecords, 0x02];
    internal static readonly byte[] ShardsFirst = [GroupRecords, 0x03];
    internal static readonly byte[] ShardsEnd = [GroupRecords, 0x04];
    internal static readonly byte[] Membership = [GroupRecords, 0x05];
    internal static readonly byte[] StateHashesFirst = [GroupRecords, 0x06];
    internal static readonly byte[] StateHashesEnd = [GroupRecords, 0x07];
    internal static readonly byte[] DutiesFirst = [GroupRecords, 0x07];
    internal static readonly byte[] DutiesEnd = [GroupRecords, 0x08];
    internal static readonly byte[] MetaState = [GroupRecords, 0x10];
    internal static readonly byte[] MetaConfigurationsFirst = [GroupRecords, 0x11];
    internal static readonly byte[] MetaConfigurationsEnd = [GroupRecords, 0x12];
    internal static readonly byte[] MetaRequestsFirst = [GroupRecords, 0x12];
    internal static readonly byte[] MetaRequestsEnd = [GroupRecords, 0x13];

    /// <summary>RocksDB begins a new file wherever the first nine bytes of the keys change, so the zeros keep small
    /// collections in one file.</summary>
    internal static readonly byte[] IndexRowsFirst = [GroupRecords, 0x08, 0, 0, 0, 0, 0, 0, 0];
    internal static readonly byte[] IndexRowsEnd = [GroupRecords, 0x09];
    internal static readonly byte[] IndexSweep = [GroupRecords, 0x09];

    /// <summary>The relative key that follows all sessions and stored answers of a shard.</summary>
    internal static readonly byte[] SessionsEnd = [ValueKind];

    /// <summary>The relative key that follows a shard's named locks, sessions and values. The expiry rows come next. A
    /// hand-off does not copy them, because the target derives them from the values.</summary>
    internal static readonly byte[] ValuesEnd = [ExpiryKind];

    /// <summary>The relative key at which the rows of transactions begin.</summary>
    internal static readonly byte[] TransactionsFirst = [PreparedKind];

    /// <summary>The relative key at which the watchers' change history begins. Only the expiry rows of named locks and
    /// the index of answers follow that history, and the target of a hand-off derives both.</summary>
    internal static readonly byte[] ChangesFirst = [ChangesKind];

    /// <summary>Returns the prefix of all rows of one generation of a shard. They end at the prefix of the next
    /// generation.</summary>
    public static byte[] ShardPrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation)
    {
        var key = new byte[ShardPrefixBytes];
        WritePrefix(key, keyspace, shard, generation);
        return key;
    }

    /// <summary>Returns the range [First, End) that holds all rows of one generation of a shard.</summary>
    public static (byte[] First, byte[] End) DataOf(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        (ShardPrefix(keyspace, shard, generation), ShardPrefix(keyspace, shard, generation.Next()));

    /// <summary>Returns the part of <see cref="DataOf"/> that holds the named locks, sessions and values.</summary>
    public static (byte[] First, byte[] End) ValuesOf(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        (ShardPrefix(keyspace, shard, generation), Join(ShardPrefix(keyspace, shard, generation), ValuesEnd));

    /// <summary>The key of a generation's record.</summary>
    internal static byte[] Shard(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        RecordOf(ShardsFirst, keyspace, shard, generation);

    /// <exception cref="CoreFormatException">The key has no generation, because a pre-release build wrote
    /// it.</exception>
    internal static (ShardId Shard, ConfigNumber Generation) ShardOf(ReadOnlySpan<byte> shardKey) =>
        shardKey.Length == RecordBytes
            ? (new ShardId(BinaryPrimitives.ReadInt32BigEndian(shardKey[6..])),
                new ConfigNumber(BinaryPrimitives.ReadInt64BigEndian(shardKey[10..])))
            : throw new CoreFormatException(
                "the store was written by a pre-release build, "
                + "whose format this version cannot read (its shard records have no generation in their keys)");

    internal static byte[] Duty(KeyspaceId keyspace, ShardId shard, ConfigNumber number) =>
        RecordOf(DutiesFirst, keyspace, shard, number);

    internal static (ShardId Shard, ConfigNumber Number) DutyOf(ReadOnlySpan<byte> dutyKey) => ShardOf(dutyKey);

    /// <summary>The prefix of all values of one shard; a value's key is <see cref="Value"/>.</summary>
    internal static byte[] ValuePrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, ValueKind);

    internal static byte[] SessionPrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, SessionKind);

    internal static byte[] ExpiryPrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, ExpiryKind);

    internal static byte[] ChangesPrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, ChangesKind);

    internal static byte[] NamedLockPrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, NamedLockKind);

    internal static byte[] NamedLockTimePrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, NamedLockTimeKind);

    /// <param name="kind"><see cref="PreparedKind"/>, <see cref="LockKind"/> or <see cref="DecidedKind"/>. The prefix
    /// is followed by the user's key for a lock, and by the transaction's ID for the others.</param>
    internal static byte[] TransactionPrefix(byte kind, KeyspaceId keyspace, ShardId shard, ConfigNumber generation) =>
        DataPrefix(keyspace, shard, generation, kind);

    /// <summary>The prefix of the same shard's rows of another kind.</summary>
    internal static byte[] OfKind(byte[] prefix, byte kind) => [.. prefix.AsSpan(..^1), kind];

    internal static byte[] Transaction(byte[] prefix, Guid transaction)
    {
        var stored = new byte[prefix.Length + TransactionBytes];
        prefix.CopyTo(stored, 0);
        transaction.TryWriteBytes(stored.AsSpan(prefix.Length), bigEndian: true, out _);
        return stored;
    }

    /// <summary>Returns the relative key of a transaction's row.</summary>
    internal static byte[] TransactionRow(byte kind, Guid transaction) => Transaction([kind], transaction);

    /// <summary>Returns the relative key of the row with which a transaction locks a key.</summary>
    internal static byte[] LockRow(ReadOnlySpan<byte> key) => [LockKind, .. key];

    internal static Guid TransactionOf(ReadOnlySpan<byte> transactionRowKey) =>
        new(transactionRowKey[PrefixBytes..], bigEndian: true);

    /// <summary>Returns the stored key of a row of the watchers' change history.</summary>
    /// <param name="last">The revision of the last change in the row.</param>
    internal static byte[] Changes(byte[] changesPrefix, Revision last)
    {
        var stored = new byte[PrefixBytes + sizeof(long)];
        changesPrefix.CopyTo(stored, 0);
        BinaryPrimitives.WriteInt64BigEndian(stored.AsSpan(PrefixBytes), last.Value);
        return stored;
    }

    /// <param name="rest">A relative key.</param>
    /// <returns>The revision of the last change in the row, or null if the row is not part of the change
    /// history.</returns>
    internal static Revision? ChangesOf(ReadOnlySpan<byte> rest) =>
        rest.Length == 1 + sizeof(long) && rest[0] == ChangesKind
            ? new Revision(BinaryPrimitives.ReadInt64BigEndian(rest[1..]))
            : null;

    internal static bool IsChanges(ReadOnlySpan<byte> storedKey) =>
        storedKey.Length > ShardPrefixBytes && storedKey[0] == ShardData && storedKey[ShardPrefixBytes] == ChangesKind;

    /// <param name="time">The expiry time, in the shard's time.</param>
    internal static byte[] Expiry(byte[] expiryPrefix, LogTime time, ReadOnlySpan<byte> key)
    {
        var stored = new byte[PrefixBytes + sizeof(long) + key.Length];
        expiryPrefix.CopyTo(stored, 0);
        BinaryPrimitives.WriteInt64BigEndian(stored.AsSpan(PrefixBytes), time.UnixMilliseconds);
        key.CopyTo(stored.AsSpan(PrefixBytes + sizeof(long)));
        return stored;
    }

    internal static LogTime ExpiryTimeOf(ReadOnlySpan<byte> expiryRowKey) =>
        new(BinaryPrimitives.ReadInt64BigEndian(expiryRowKey[PrefixBytes..]));

    internal static ReadOnlyMemory<byte> ExpiringKeyOf(ReadOnlyMemory<byte> expiryRowKey) =>
        expiryRowKey[(PrefixBytes + sizeof(long))..];

    /// <summary>Extracts the user's key from the stored key of a value.</summary>
    internal static ReadOnlyMemory<byte> KeyOf(ReadOnlyMemory<byte> valueRowKey) => valueRowKey[PrefixBytes..];

    internal static bool IsValue(ReadOnlySpan<byte> storedKey) =>
        storedKey[0] == ShardData && storedKey[ShardPrefixBytes] == ValueKind;

    /// <summary>Whether the row is one that is rewritten all the time: the log time, a shard's record or a
    /// session.</summary>
    internal static bool IsRewrittenOften(ReadOnlySpan<byte> storedKey) => storedKey[0] == GroupRecords
        ? storedKey.SequenceEqual(LogTime) || storedKey.StartsWith(ShardsFirst)
        : storedKey.Length > ShardPrefixBytes && storedKey[ShardPrefixBytes] == SessionKind && !IsAnswer(storedKey);

    internal static bool IsNamedLock(ReadOnlySpan<byte> storedKey) =>
        storedKey[0] == ShardData && storedKey[ShardPrefixBytes] == NamedLockKind;

    /// <summary>Returns the first key after all keys with this prefix. The prefix's last byte must not be 0xFF, which
    /// no kind is.</summary>
    internal static byte[] EndOf(byte[] prefix)
    {
        var end = (byte[])prefix.Clone();
        end[^1]++;
        return end;
    }

    internal static byte[] Value(byte[] valuePrefix, ReadOnlySpan<byte> key)
    {
        var stored = new byte[valuePrefix.Length + key.Length];
        valuePrefix.CopyTo(stored, 0);
        key.CopyTo(stored.AsSpan(valuePrefix.Length));
        return stored;
    }

    internal static byte[] Session(byte[] sessionPrefix, SessionKey session)
    {
        var stored = new byte[sessionPrefix.Length + SessionRestBytes];
        sessionPrefix.CopyTo(stored, 0);
        WriteSession(stored.AsSpan(sessionPrefix.Length), session);
        return stored;
    }

    /// <summary>Returns the relative key of a session's row.</summary>
    internal static byte[] SessionRow(SessionKey session)
    {
        var key = new byte[1 + SessionRestBytes];
        key[0] = SessionKind;
        WriteSession(key.AsSpan(1), session);
        return key;
    }

    /// <summary>Returns the key at which a shard's sessions end and its stored answers begin.</summary>
    internal static byte[] AnswerPrefix(byte[] sessionPrefix) => [.. sessionPrefix, AnswerMark];

    internal static byte[] Answer(byte[] sessionPrefix, SessionKey session) =>
        Session(AnswerPrefix(sessionPrefix), session);

    /// <summary>Returns the relative key of a stored answer.</summary>
    internal static byte[] AnswerRow(SessionKey session) => Answer([SessionKind], session);

    internal static byte[] AnswerIndex(byte[] sessionPrefix, SessionId name) =>
        Transaction(OfKind(sessionPrefix, AnswerIndexKind), name.Value);

    internal static bool IsAnswer(ReadOnlySpan<byte> storedKey) =>
        storedKey.Length == PrefixBytes + 1 + SessionRestBytes
        && storedKey[0] == ShardData && storedKey[ShardPrefixBytes] == SessionKind;

    /// <summary>Returns the relative key of a value's row.</summary>
    internal static byte[] ValueRowOf(ReadOnlySpan<byte> key) => [ValueKind, .. key];

    /// <summary>Returns the relative key of a named lock's row.</summary>
    internal static byte[] NamedLockRowOf(ReadOnlySpan<byte> name) => [NamedLockKind, .. name];

    /// <summary>Whether a relative key is well-formed, and of a kind that a hand-off copies.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool IsRowOfShard(ReadOnlySpan<byte> rest) => rest.Length > 0 && rest[0] switch
    {
        SessionKind => rest.Length == (rest is [_, AnswerMark, ..] ? 2 : 1) + SessionRestBytes,
        ValueKind or NamedLockKind => rest.Length is > 1 and <= 1 + Key.BytesMax,
        ChangesKind => rest.Length == 1 + sizeof(long),
        PreparedKind or DecidedKind => rest.Length == 1 + TransactionBytes,
        LockKind => rest.Length is > 1 and <= 1 + Key.BytesMax,
        _ => false,
    };

    /// <summary>Whether a relative key is that of a value.</summary>
    internal static bool IsValueRow(ReadOnlySpan<byte> rest) => rest[0] == ValueKind;

    /// <summary>Whether a relative key is that of a session, or is <see cref="SessionsEnd"/>.</summary>
    internal static bool IsSessionBound(ReadOnlySpan<byte> rest) =>
        rest.SequenceEqual(SessionsEnd) || (IsRowOfShard(rest) && rest is [SessionKind, not AnswerMark, ..]);

    /// <param name="shardPrefix">A result of <see cref="ShardPrefix"/>.</param>
    internal static byte[] Join(byte[] shardPrefix, ReadOnlySpan<byte> rest) => [.. shardPrefix, .. rest];

    /// <param name="sessionRowKey">The stored or relative key of a session or of an answer.</param>
    internal static SessionKey SessionOf(ReadOnlySpan<byte> sessionRowKey)
    {
        var rest = sessionRowKey[^SessionRestBytes..];
        return new SessionKey(
            new LogTime(BinaryPrimitives.ReadInt64BigEndian(rest)),
            new SessionId(new Guid(rest[8..], bigEndian: true)));
    }

    internal static bool TryReadShardPrefix(
        ReadOnlySpan<byte> storedKey, out KeyspaceId keyspace, out ShardId shard, out ConfigNumber generation)
    {
        if (storedKey.Length < ShardPrefixBytes || storedKey[0] != ShardData)
        {
            (keyspace, shard, generation) = (default, default, default);
            return false;
        }

        keyspace = new KeyspaceId(BinaryPrimitives.ReadInt32BigEndian(storedKey[1..]));
        shard = new ShardId(BinaryPrimitives.ReadInt32BigEndian(storedKey[5..]));
        generation = new ConfigNumber(BinaryPrimitives.ReadInt64BigEndian(storedKey[9..]));
        return true;
    }

    /// <summary>Returns the key of a section's hash. It has two bytes for the group's records, and adds the keyspace,
    /// shard and generation for a shard.</summary>
    internal static byte[] StateHash(StateSection section)
    {
        if (section.Shard is not { } shard)
        {
            return StateHashesFirst;
        }

        var key = new byte[StateHashesFirst.Length + ShardPrefixBytes - 1];
        WritePrefix(key.AsSpan(1), section.Keyspace, shard, section.Generation);
        StateHashesFirst.CopyTo(key.AsSpan());
        return key;
    }

    internal static StateSection SectionOf(ReadOnlySpan<byte> stateHashKey) =>
        stateHashKey.Length == StateHashesFirst.Length
            ? StateSection.Records
            : new StateSection(
                new KeyspaceId(BinaryPrimitives.ReadInt32BigEndian(stateHashKey[2..])),
                new ShardId(BinaryPrimitives.ReadInt32BigEndian(stateHashKey[6..])),
                new ConfigNumber(BinaryPrimitives.ReadInt64BigEndian(stateHashKey[10..])));

    internal static byte[] MetaConfiguration(ConfigNumber number)
    {
        var key = new byte[10];
        MetaConfigurationsFirst.CopyTo(key.AsSpan());
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), number.Value);
        return key;
    }

    internal static byte[] MetaRequest(int slot)
    {
        var key = new byte[6];
        MetaRequestsFirst.CopyTo(key.AsSpan());
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(2), slot);
        return key;
    }

    internal static int MetaRequestSlot(ReadOnlySpan<byte> requestRowKey) =>
        BinaryPrimitives.ReadInt32BigEndian(requestRowKey[2..]);

    private static byte[] DataPrefix(KeyspaceId keyspace, ShardId shard, ConfigNumber generation, byte kind)
    {
        var key = new byte[PrefixBytes];
        WritePrefix(key, keyspace, shard, generation);
        key[^1] = kind;
        return key;
    }

    private static byte[] RecordOf(byte[] kind, KeyspaceId keyspace, ShardId shard, ConfigNumber number)
    {
        var key = new byte[RecordBytes];
        kind.CopyTo(key.AsSpan());
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(2), keyspace.Value);
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(6), shard.Value);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(10), number.Value);
        return key;
    }

    private static void WriteSession(Span<byte> target, SessionKey session)
    {
        BinaryPrimitives.WriteInt64BigEndian(target, session.OpenedAt.UnixMilliseconds);
        session.Session.Value.TryWriteBytes(target[8..], bigEndian: true, out _);
    }

    private static void WritePrefix(Span<byte> key, KeyspaceId keyspace, ShardId shard, ConfigNumber generation)
    {
        key[0] = ShardData;
        BinaryPrimitives.WriteInt32BigEndian(key[1..], keyspace.Value);
        BinaryPrimitives.WriteInt32BigEndian(key[5..], shard.Value);
        BinaryPrimitives.WriteInt64BigEndian(key[9..], generation.Value);
    }
}

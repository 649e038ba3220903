using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Backups;

/// <summary>The first block of an export, which identifies the shard and the state from which the rows were
/// read.</summary>
/// <param name="Revision">The shard's revision in that state. No row has a higher one.</param>
/// <param name="At">The log position that the store of the shard's group had applied.</param>
/// <param name="Restored">The latest restore into the shard, or null if there was none.</param>
internal sealed record BackupHeader(
    ClusterId Cluster,
    KeyspaceId Keyspace,
    ShardId Shard,
    RoutingRange Range,
    ConfigNumber Configuration,
    Revision Revision,
    LogPosition At,
    RestoreMark? Restored)
{
    private const uint NewestFormat = 2;

    /// <summary>The hashing by which the shard's keys map into <see cref="Range"/>.</summary>
    public KeyHashing Hashing { get; init; }

    /// <summary>Exports with hash tags have format 2. A version that hashes only whole keys then refuses the format,
    /// instead of reporting the rows as damaged.</summary>
    private uint Format => Hashing == KeyHashing.WholeKey ? 1u : 2u;

    /// <summary>Encodes the header as a BackupHeaderMessage (backup.proto).</summary>
    internal byte[] Encode() => new BackupHeaderMessage
    {
        Format = Format,
        Cluster = Ids.Write(Cluster.Value),
        Keyspace = Keyspace.Value,
        Shard = Shard.Value,
        First = Range.First,
        End = Range.End,
        Configuration = Configuration.Value,
        Revision = Revision.Value,
        AppliedIndex = At.Index.Value,
        AppliedTerm = At.Term.Value,
        Restored = RestoreMarkCodec.Write(Restored),
        Hashing = (uint)Hashing,
    }.ToByteArray();

    /// <exception cref="CoreFormatException">The bytes are not a valid header, or have a newer format.</exception>
    internal static BackupHeader Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = StrictParser.Parse(BackupHeaderMessage.Parser, bytes);
        if (message.Format > NewestFormat)
        {
            throw new CoreFormatException(
                $"format {message.Format} is not supported; this version reads format {NewestFormat} and older");
        }

        var range = new RoutingRange(message.First, message.End);
        var hashing = (KeyHashing)message.Hashing;
        if (message.Format == 0 || message.Keyspace < 0 || message.Shard < 0 || message.Configuration < 0
            || message.Revision < 0 || message.AppliedIndex < 0 || message.AppliedTerm < 0 || !Enum.IsDefined(hashing)
            || range.First < 0 || range.First >= range.End || range.End > RoutingRange.EndMax)
        {
            throw new CoreFormatException("the header does not describe a valid shard");
        }

        return new BackupHeader(
            new ClusterId(Ids.Read(message.Cluster)),
            new KeyspaceId(message.Keyspace),
            new ShardId(message.Shard),
            range,
            new ConfigNumber(message.Configuration),
            new Revision(message.Revision),
            new LogPosition(new LogIndex(message.AppliedIndex), new Term(message.AppliedTerm)),
            RestoreMarkCodec.Read(message.Restored))
        {
            Hashing = hashing,
        };
    }
}

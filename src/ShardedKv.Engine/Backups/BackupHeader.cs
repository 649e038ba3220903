using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Core.Backups;

/// <summary>Of which shard, and of which of its states, the rows of a backup's file are.</summary>
/// <param name="Revision">The shard's in that state; no row's is above it.</param>
/// <param name="At">How far the store of the shard's group had applied its log.</param>
/// <param name="Restored">What was restored into the shard before; null when nothing was.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackupHeader(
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

    /// <summary>By which the shard's keys lie in <see cref="Range"/>.</summary>
    public KeyHashing Hashing { get; init; }

    /// <summary>A program that knows only whole keys would call the rows of a second one damaged.</summary>
    private uint Format => Hashing == KeyHashing.WholeKey ? 1u : 2u;

    /// <summary>BackupHeaderMessage of backup.proto.</summary>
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

    /// <exception cref="CoreFormatException">No header, or one of a newer format.</exception>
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

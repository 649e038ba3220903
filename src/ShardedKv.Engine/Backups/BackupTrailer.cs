using Google.Protobuf;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Backups;

/// <summary>Encodes and decodes the last block of an export, a BackupTrailerMessage (backup.proto). An export without
/// it is truncated.</summary>
internal static class BackupTrailer
{
    public static byte[] Encode(BackupSum sum) =>
        new BackupTrailerMessage { Rows = sum.Rows, Hash = sum.Hash }.ToByteArray();

    /// <exception cref="CoreFormatException">The bytes are not a valid trailer.</exception>
    public static BackupSum Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = StrictParser.Parse(BackupTrailerMessage.Parser, bytes);
        return message.HasHash
            ? new BackupSum(message.Rows, message.Hash)
            : throw new CoreFormatException("the trailer has no hash");
    }
}

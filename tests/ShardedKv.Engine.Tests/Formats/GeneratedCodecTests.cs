using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Formats;

/// <summary>Covers the cases in which generated protobuf code can differ from the released formats.</summary>
public sealed class GeneratedCodecTests
{
    private const string ZeroId = "10 00000000000000000000000000000000";
    private const string SmallestHeader = $"0801 12{ZeroId} 3001";
    private const string SmallestPull = "0801 1001 2001";

    private static readonly RoutingRange Range = new(0, 1);
    private static readonly ConfigNumber Number = new(1);

    [Fact]
    public void The_trailer_of_an_empty_shard_contains_its_hash_of_zero()
    {
        var bytes = Bytes("11 0000000000000000");

        Assert.Equal(bytes, BackupTrailer.Encode(default));
        Assert.Equal(default, BackupTrailer.Decode(bytes));
        Assert.Throws<CoreFormatException>(() => BackupTrailer.Decode(Bytes("0801")));
    }

    [Fact]
    public void A_backup_header_omits_zeros_but_not_ids_of_zeros()
    {
        var smallest = new BackupHeader(default, default, default, Range, default, default, default, null);
        var tagged = smallest with { Restored = new RestoreMark(default, default, 0), Hashing = KeyHashing.Tag };
        var taggedBytes = Bytes($"0802 12{ZeroId} 3001 5A12 0A{ZeroId} 6001");

        Assert.Equal(Bytes(SmallestHeader), smallest.Encode());
        Assert.Equal(smallest, BackupHeader.Decode(Bytes(SmallestHeader)));
        Assert.Equal(taggedBytes, tagged.Encode());
        Assert.Equal(tagged, BackupHeader.Decode(taggedBytes));
    }

    [Fact]
    public void The_record_of_a_staging_shard_keeps_its_bytes()
    {
        var record = new ShardRecord(ShardState.Staging, new ConfigNumber(3), Range, default)
        {
            From = new GroupId(4),
            Copy = CopyCursor.ChangesFrom(new LogIndex(9)) with { Changed = new Revision(7) },
        };
        var bytes = Bytes("0801 1002 1803 2801 5004 5A06 0802 1009 2807");

        Assert.Equal(bytes, record.Encode());
        Assert.Equal(record, ShardRecord.Decode(bytes));
    }

    [Fact]
    public void The_hand_off_of_a_watched_shard_keeps_its_bytes()
    {
        var pull = new PullChanges(default, Number, default, default, default) { Changed = new Revision(7) };
        var manifest = new HandOffManifest(0, default, Time: default, null, Range)
        {
            ChangesUntil = new LogTime(5),
            ChangesOmitParts = true,
        };
        var install = new Install(default, Number, manifest);
        const string installHex = "0803 1801 4208 3001 3801 4005 4801";

        Assert.Equal(Bytes("0801 1002 2001 7007"), HandOffMessageCodec.Encode(pull));
        Assert.Equal(Bytes($"0801 2A0E {installHex} 7808"), HandOffCommandCodec.Encode(install));
        Assert.Equal(install, HandOffCommandCodec.Decode(Bytes(installHex)));
    }

    [Fact]
    public void The_commands_for_change_histories_keep_their_bytes()
    {
        var lean = new KeepChanges(new RoutingRange(5, RoutingRange.EndMax)) { OmitsParts = true };
        const string leanHex = "0805 108080808010 1801";

        Assert.Equal(Bytes("0801 4A02 1001 7812"), new KeepChanges(Range).Encode());
        Assert.Equal(Bytes($"0801 4A0A {leanHex} 781A"), lean.Encode());
        Assert.Equal(lean, KeepChanges.Decode(Bytes(leanHex)));
        Assert.Equal(Bytes("0801 5200 781F"), TrimChanges.Encode());
    }

    [Theory]
    [InlineData("")]
    [InlineData("0801 1001")]
    [InlineData("10 8180808010")]
    [InlineData("1001 0A00")]
    [InlineData("1001 1A00")]
    [InlineData("1001 2324")]
    [InlineData("1001 18")]
    public void A_malformed_command_to_keep_changes_is_rejected(string hex) =>
        Assert.Throws<CoreFormatException>(() => KeepChanges.Decode(Bytes(hex)));

    [Fact]
    public void Fields_of_a_newer_version_are_skipped_before_between_and_after_repeated_fields()
    {
        var command = RemoveExpired.Decode(Bytes("1203 0A0178 0A0161 1807 25 0A020000 0A0162 29 0A06000000000000"));

        Assert.Equal(Bytes("0801 4206 0A0161 0A0162 7810"), command.Encode());
    }

    [Fact]
    public void A_log_reset_to_position_zero_is_an_empty_message()
    {
        var reset = new ReplicaEvent(new HardState(default, null), [], new LogReset(default, null));

        Assert.Equal(Bytes("0802 2A00"), ReplicaEventCodec.Encode(reset));
        Assert.Equal(reset, ReplicaEventCodec.Decode(Bytes("0802 2A00")));
    }

    [Fact]
    public void The_rows_of_a_hand_off_are_not_copied()
    {
        var bytes = Bytes("0801 1004 2001 4001 4A06 0A0102 120109 5801");

        var pulled = Assert.IsType<PulledRows>(HandOffMessageCodec.Decode(bytes));

        var row = Assert.Single(pulled.Rows);
        Assert.True(row.Key.Span.Overlaps(bytes));
        Assert.True(row.Value!.Value.Span.Overlaps(bytes));
        Assert.True(pulled.IsEnd);
    }

    [Fact]
    public void Fields_of_a_newer_version_are_skipped()
    {
        const string unknown = "F00107 FA0101FF";

        var pull = HandOffMessageCodec.Decode(Bytes(SmallestPull + unknown));
        var header = BackupHeader.Decode(Bytes(SmallestHeader + unknown));

        Assert.Equal(Bytes(SmallestPull), HandOffMessageCodec.Encode(pull));
        Assert.Equal(Bytes(SmallestHeader), header.Encode());
    }

    [Theory]
    [InlineData("1A00", "the field HandOffWireMessage.shard has the unexpected wire type Bytes")]
    [InlineData("6204 3001 0A00", "the field HandOffManifestMessage.hash has the unexpected wire type Bytes")]
    [InlineData("18 8580808010", "the value 4294967301 does not fit in the field HandOffWireMessage.shard")]
    [InlineData("10 8180808010", "the value 4294967297 does not fit in the field HandOffWireMessage.kind")]
    [InlineData("08 8180808010", "the value 4294967297 does not fit in the field HandOffWireMessage.format")]
    [InlineData("0802", "a hand-off message has format 2, but this version reads only format 1")]
    [InlineData("6200", "the bytes are not a valid hand-off manifest")]
    public void A_hand_off_message_with_a_bad_field_is_rejected(string field, string expected)
    {
        var error = Assert.Throws<CoreFormatException>(() => HandOffMessageCodec.Decode(Bytes(SmallestPull + field)));

        Assert.Equal(expected, error.Message);
    }

    [Theory]
    [InlineData("0803", "format 3 is not supported; this version reads format 2 and older")]
    [InlineData("6002", "the header does not describe a valid shard")]
    [InlineData("2801", "the header does not describe a valid shard")]
    [InlineData("40 FFFFFFFFFFFFFFFFFF01", "the header does not describe a valid shard")]
    [InlineData("1201 00", "an id must have 16 bytes, but this one has 1")]
    [InlineData($"5A1D 0A{ZeroId} 10 FFFFFFFFFFFFFFFFFF01", "the bytes are not a valid restore mark")]
    [InlineData("20 8580808010", "the value 4294967301 does not fit in the field BackupHeaderMessage.shard")]
    public void A_backup_header_with_a_bad_field_is_rejected(string field, string expected)
    {
        var error = Assert.Throws<CoreFormatException>(() => BackupHeader.Decode(Bytes(SmallestHeader + field)));

        Assert.Equal(expected, error.Message);
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
}

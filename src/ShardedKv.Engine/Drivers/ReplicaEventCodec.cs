using System.Runtime.InteropServices;
using Google.Protobuf;
using ShardedKv.Core.Life;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Drivers;

/// <summary>Encodes and decodes journal events as the <c>ReplicaEventMessage</c> of event.proto. It does not use the
/// generated code, so that encoding copies each payload once and decoding does not copy it at all.</summary>
internal static class ReplicaEventCodec
{
    /// <summary>The format of an event that only adds entries or changes the hard state. Every version can read
    /// it.</summary>
    private const int PlainFormat = 1;

    /// <summary>The format of an event that changes the log's start. A version without compaction must reject such an
    /// event instead of ignoring the change.</summary>
    private const int StartFormat = 2;
    private const int ResetField = 5;
    private const int EntriesField = 6;
    private const int CompactField = 7;

    public static byte[] Encode(ReplicaEvent replicaEvent) => Encode(replicaEvent, 0);

    /// <summary>Encodes the event as two pieces whose concatenation is the usual encoding. If the encoding ends with an
    /// entry's payload, that payload is the second piece and is not copied.</summary>
    public static (ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Payload) EncodeInTwo(ReplicaEvent replicaEvent)
    {
        var last = replicaEvent.Start is not Compact && replicaEvent.Entries is [.., { Payload: var payload }]
            ? payload : default;
        return (Encode(replicaEvent, last.Length), last);
    }

    /// <param name="apart">The number of bytes to omit at the end: the length of the last entry's payload, or
    /// zero.</param>
    private static byte[] Encode(ReplicaEvent replicaEvent, int apart)
    {
        var state = replicaEvent.HardState;
        var votedFor = state.VotedFor.GetValueOrDefault().Value;
        var (startField, start) = replicaEvent.Start switch
        {
            null => (0, []),
            LogReset reset => (ResetField, EncodeStart(reset.Position, reset.Membership)),
            Compact compact => (CompactField, EncodeStart(compact.Position, compact.Membership)),
            _ => throw new InvariantException("every type of change to the log's start is handled"),
        };
        var format = startField == 0 ? PlainFormat : StartFormat;
        var size = WireWriter.SizeOfNumber(format) + WireWriter.SizeOfNumber(state.Term.Value)
            + WireWriter.SizeOfNumber(state.VotedFor is null ? 0 : 1) + WireWriter.SizeOfNumber(votedFor)
            + (startField == 0 ? 0 : WireWriter.SizeOfMessage(start.Length));
        foreach (var entry in replicaEvent.Entries)
        {
            size += WireWriter.SizeOfMessage(SizeOf(entry));
        }

        var bytes = GC.AllocateUninitializedArray<byte>(size - apart);
        var writer = new WireWriter(bytes);
        writer.Number(1, format);
        writer.Number(2, state.Term.Value);
        writer.Number(3, state.VotedFor is null ? 0 : 1);
        writer.Number(4, votedFor);
        if (startField == ResetField)
        {
            WriteStart(ref writer);
        }

        for (var i = 0; i < replicaEvent.Entries.Length; i++)
        {
            var entry = replicaEvent.Entries[i];
            writer.Message(EntriesField, SizeOf(entry));
            writer.Number(1, entry.Index.Value);
            writer.Number(2, entry.Term.Value);
            writer.Number(3, (long)entry.Kind);
            if (apart > 0 && i == replicaEvent.Entries.Length - 1)
            {
                writer.Message(4, apart);
            }
            else
            {
                writer.Bytes(4, entry.Payload.Span);
            }
        }

        // Fields are written in the order of their numbers, as protobuf does.
        if (startField == CompactField)
        {
            WriteStart(ref writer);
        }

        Invariant.Holds(writer.Written == bytes.Length, "an event has the size that was computed for it");
        return bytes;

        void WriteStart(ref WireWriter to)
        {
            to.Message(startField, start.Length);
            to.Raw(start);
        }
    }

    /// <summary>Decodes an event. The entries' payloads are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The bytes are not an event, or have a newer format.</exception>
    public static ReplicaEvent Decode(ReadOnlyMemory<byte> bytes)
    {
        long term = 0, voted = 0, votedFor = 0, format = 0;
        StartChange? start = null;
        var entries = new List<Entry>();
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    format = reader.ReadFormat(type, StartFormat);
                    break;
                case 2:
                    term = reader.ReadNumber(type);
                    break;
                case 3:
                    voted = reader.ReadNumber(type);
                    break;
                case 4:
                    votedFor = reader.ReadNumber(type);
                    break;
                case ResetField or CompactField:
                    start = start is null
                        ? DecodeStart(field, reader.ReadBytes(type))
                        : throw new CoreFormatException("a journal event moves the log's start twice");
                    break;
                case EntriesField:
                    entries.Add(DecodeEntry(reader.ReadBytes(type)));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        if (format == 0)
        {
            throw new CoreFormatException("a journal event has no format number");
        }

        var state = new HardState(new Term(term), voted == 0 ? null : new ReplicaId(votedFor));
        return new ReplicaEvent(state, ImmutableCollectionsMarshal.AsImmutableArray(entries.ToArray()), start);
    }

    private static byte[] EncodeStart(LogPosition position, Membership? membership)
    {
        var message = new StartMessage { Index = position.Index.Value, Term = position.Term.Value };
        if (membership is not null)
        {
            message.Membership = UnsafeByteOperations.UnsafeWrap(MembershipCodec.Encode(membership));
        }

        return message.ToByteArray();
    }

    private static StartChange DecodeStart(int startField, ReadOnlyMemory<byte> bytes)
    {
        var message = StrictParser.Parse(StartMessage.Parser, bytes);
        var position = new LogPosition(new LogIndex(message.Index), new Term(message.Term));
        var membership = message.HasMembership ? DecodeMembership(message.Membership.Memory) : null;
        return startField == ResetField
            ? new LogReset(position, membership)
            : new Compact(position, membership
                ?? throw new CoreFormatException("a compaction event has no membership"));
    }

    private static Membership DecodeMembership(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return MembershipCodec.Decode(bytes);
        }
        catch (MessageFormatException e)
        {
            throw new CoreFormatException(e.Message, e);
        }
    }

    private static Entry DecodeEntry(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (index, term, kind, payload) = (fields.Number(1), fields.Number(2), fields.Number(3), fields.Bytes(4));
        return kind is >= (long)EntryKind.Noop and <= (long)EntryKind.Membership
            ? new Entry(new LogIndex(index), new Term(term), (EntryKind)kind, payload)
            : throw new CoreFormatException($"unknown log entry kind {kind}");
    }

    private static int SizeOf(LogPosition position) =>
        WireWriter.SizeOfNumber(position.Index.Value) + WireWriter.SizeOfNumber(position.Term.Value);

    private static int SizeOf(Entry entry) =>
        SizeOf(entry.Position) + WireWriter.SizeOfNumber((long)entry.Kind)
        + WireWriter.SizeOfBytes(entry.Payload.Length);
}

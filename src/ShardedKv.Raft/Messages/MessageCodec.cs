using System.Buffers;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Raft.Messages;

/// <summary>Encodes and decodes Raft messages.</summary>
/// <remarks>
/// <para>A message is a version byte, a kind byte, the sender, the receiver and the term, followed by the fields of its
/// kind. Numbers are varints. Framing, checksums and encryption are left to the transport. This project references no
/// package, so it does not use protobuf.</para>
/// <para>Each message carries the format version that introduced its kind, so an older build can still read all kinds
/// that it knows.</para>
/// </remarks>
internal static class MessageCodec
{
    private const byte RequestVoteKind = 1;
    private const byte VoteReplyKind = 2;
    private const byte AppendEntriesKind = 3;
    private const byte AppendAcceptedKind = 4;
    private const byte AppendRejectedKind = 5;
    private const byte LastKindOfVersion1 = AppendRejectedKind;
    private const byte RequestTransferVoteKind = 6;
    private const byte RequestPreVoteKind = 7;
    private const byte PreVoteReplyKind = 8;
    private const byte TimeoutNowKind = 9;
    private const byte InstallSnapshotKind = 10;
    private const byte SnapshotRefusedKind = 11;
    private const byte QuiesceKind = 12;
    private const byte QuiesceAgreedKind = 13;
    private const byte LastKindOfVersion2 = QuiesceAgreedKind;
    private const byte RequestReadIndexKind = 14;
    private const byte ReadIndexReplyKind = 15;
    private const byte LastKindOfVersion3 = ReadIndexReplyKind;
    private const byte VoteWithSilenceKind = 16;

    public static void Write(Message message, IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(message);
        ArgumentNullException.ThrowIfNull(output);
        switch (message)
        {
            case RequestVote request:
                WriteHeader(request.Transfer ? RequestTransferVoteKind : RequestVoteKind, message, output);
                output.WritePosition(request.LastLog);
                break;
            case VoteReply { Granted: true, SilenceMilliseconds: > 0 } vote:
                WriteHeader(VoteWithSilenceKind, message, output);
                output.WriteVarint(vote.SilenceMilliseconds);
                break;
            case VoteReply reply:
                WriteHeader(VoteReplyKind, message, output);
                output.WriteByte(reply.Granted ? (byte)1 : (byte)0);
                break;
            case AppendEntries request:
                WriteHeader(AppendEntriesKind, message, output);
                AppendCodec.Write(request, output);
                break;
            case AppendAccepted reply:
                WriteHeader(AppendAcceptedKind, message, output);
                output.WriteVarint(reply.ReadRound);
                output.WriteVarint(reply.Match.Value);
                break;
            case AppendRejected reply:
                WriteHeader(AppendRejectedKind, message, output);
                output.WriteVarint(reply.ReadRound);
                output.WriteVarint(reply.Previous.Value);
                output.WritePosition(reply.Conflict);
                break;
            case RequestPreVote request:
                WriteHeader(RequestPreVoteKind, message, output);
                output.WritePosition(request.LastLog);
                break;
            case PreVoteReply reply:
                WriteHeader(PreVoteReplyKind, message, output);
                output.WriteByte(reply.Granted ? (byte)1 : (byte)0);
                break;
            case TimeoutNow:
                WriteHeader(TimeoutNowKind, message, output);
                break;
            case InstallSnapshot request:
                Invariant.Holds(request.Snapshot.Source == request.From, "a leader points to its own snapshots");
                WriteHeader(InstallSnapshotKind, message, output);
                output.WriteVarint(request.Snapshot.Id.Value);
                output.WritePosition(request.Snapshot.Position);
                output.WriteMembership(request.Snapshot.Membership);
                break;
            case SnapshotRefused reply:
                WriteHeader(SnapshotRefusedKind, message, output);
                output.WriteVarint(reply.Id.Value);
                break;
            case Quiesce request:
                WriteHeader(QuiesceKind, message, output);
                output.WriteVarint(request.Attempt);
                output.WritePosition(request.Last);
                break;
            case QuiesceAgreed reply:
                WriteHeader(QuiesceAgreedKind, message, output);
                output.WriteVarint(reply.Attempt);
                break;
            case RequestReadIndex request:
                WriteHeader(RequestReadIndexKind, message, output);
                output.WriteVarint(request.Request);
                break;
            case ReadIndexReply reply:
                WriteHeader(ReadIndexReplyKind, message, output);
                output.WriteVarint(reply.Request);
                output.WriteVarint(reply.Index.Value);
                break;
            default:
                throw new InvariantException("every type of message is handled");
        }
    }

    /// <summary>
    /// Decodes one message. The payloads of its entries are slices of <paramref name="bytes"/>, which must not change
    /// while the entries are in use.
    /// </summary>
    /// <exception cref="MessageFormatException">The version or kind is unknown, the bytes are truncated or too long, or
    /// a value is out of range.</exception>
    public static Message Read(ReadOnlyMemory<byte> bytes)
    {
        var input = new MessageReader(bytes);
        var version = input.ReadByte();
        if (version is not (>= 1 and <= 4))
        {
            throw new MessageFormatException(
                $"message format version {version} is not supported; only versions 1 to 4 are");
        }

        var kind = input.ReadByte();
        if (version != VersionOf(kind))
        {
            throw new MessageFormatException($"unknown message kind {kind} in format version {version}");
        }

        var from = new ReplicaId(input.ReadVarint());
        var to = new ReplicaId(input.ReadVarint());
        var term = new Term(input.ReadVarint());
        var message = ReadBody(kind, from, to, term, ref input);
        input.End();
        return message;
    }

    private static Message ReadBody(byte kind, ReplicaId from, ReplicaId to, Term term, ref MessageReader input)
    {
        switch (kind)
        {
            case RequestVoteKind:
                return new RequestVote(input.ReadPosition()) { From = from, To = to, Term = term };
            case VoteReplyKind:
                return new VoteReply(ReadFlag(ref input)) { From = from, To = to, Term = term };
            case VoteWithSilenceKind:
                var silence = input.ReadVarint();
                return new VoteReply(true) { From = from, To = to, Term = term, SilenceMilliseconds = silence };
            case AppendEntriesKind:
                return AppendCodec.Read(from, to, term, ref input);
            case AppendAcceptedKind:
                {
                    var round = input.ReadVarint();
                    return new AppendAccepted(new LogIndex(input.ReadVarint()), round) { From = from, To = to, Term = term };
                }

            case AppendRejectedKind:
                {
                    var round = input.ReadVarint();
                    var previous = new LogIndex(input.ReadVarint());
                    return new AppendRejected(previous, input.ReadPosition(), round) { From = from, To = to, Term = term };
                }

            case RequestTransferVoteKind:
                return new RequestVote(input.ReadPosition()) { From = from, To = to, Term = term, Transfer = true };
            case RequestPreVoteKind:
                return new RequestPreVote(input.ReadPosition()) { From = from, To = to, Term = term };
            case PreVoteReplyKind:
                return new PreVoteReply(ReadFlag(ref input)) { From = from, To = to, Term = term };
            case TimeoutNowKind:
                return new TimeoutNow { From = from, To = to, Term = term };
            case InstallSnapshotKind:
                {
                    var id = new SnapshotId(input.ReadVarint());
                    var position = input.ReadPosition();
                    var membership = MembershipCodec.ReadMembership(ref input);
                    return new InstallSnapshot(new SnapshotReference(from, id, position, membership)) { From = from, To = to, Term = term };
                }

            case SnapshotRefusedKind:
                return new SnapshotRefused(new SnapshotId(input.ReadVarint())) { From = from, To = to, Term = term };
            case QuiesceKind:
                {
                    var attempt = input.ReadVarint();
                    return new Quiesce(input.ReadPosition(), attempt) { From = from, To = to, Term = term };
                }

            case QuiesceAgreedKind:
                return new QuiesceAgreed(input.ReadVarint()) { From = from, To = to, Term = term };
            case RequestReadIndexKind:
                return new RequestReadIndex(input.ReadVarint()) { From = from, To = to, Term = term };
            case ReadIndexReplyKind:
                {
                    var request = input.ReadVarint();
                    return new ReadIndexReply(request, new LogIndex(input.ReadVarint())) { From = from, To = to, Term = term };
                }

            default:
                throw new MessageFormatException($"unknown message kind {kind}");
        }
    }

    private static void WriteHeader(byte kind, Message message, IBufferWriter<byte> output)
    {
        output.WriteByte(VersionOf(kind));
        output.WriteByte(kind);
        output.WriteVarint(message.From.Value);
        output.WriteVarint(message.To.Value);
        output.WriteVarint(message.Term.Value);
    }

    private static byte VersionOf(byte kind) => kind switch
    {
        <= LastKindOfVersion1 => 1,
        <= LastKindOfVersion2 => 2,
        <= LastKindOfVersion3 => 3,
        _ => 4,
    };

    private static bool ReadFlag(ref MessageReader input) => input.ReadByte() switch
    {
        0 => false,
        1 => true,
        var other => throw new MessageFormatException($"a flag has the invalid value {other}"),
    };
}

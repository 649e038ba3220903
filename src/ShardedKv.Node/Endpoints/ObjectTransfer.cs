using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary>Bodies that are too large for a value, on their way to the store and back. Some parts of one are in memory at once.</summary>
internal static class ObjectTransfer
{
    private const int SendBytes = 64 * 1024;

    /// <summary>A <c>GET</c> of a key that has an object.</summary>
    /// <param name="timeout">For each part; null: the default for large values.</param>
    public static async Task SendAsync(Exchange exchange, ObjectHead head, Found found, TimeSpan? timeout)
    {
        var isWhole = exchange.Range.Count != 1 || (exchange.IfRange.Count > 0 && exchange.IfRange != EntityTag.Of(found.Revision));
        var isBeyond = false;
        var range = isWhole ? null : ByteRange.Read(exchange.Range.ToString(), head.Length, out isBeyond);
        if (isBeyond)
        {
            await exchange.ProblemAsync(RequestProblems.NoSuchRange(head.Length)).ConfigureAwait(false);
            return;
        }

        var (from, left) = range is { } part ? (part.From, part.Length) : (0, head.Length);
        if (exchange.IsHead)
        {
            exchange.BeginObject(found, head, range);
            return;
        }

        if (!await exchange.Memory.WaitForReplyAsync(MemoryCosts.Download).ConfigureAwait(false))
        {
            await exchange.ProblemAsync(BusyProblems.NoMemory).ConfigureAwait(false);
            return;
        }

        await using var content = KvStoreObjects.OpenWith(new ObjectRequests(exchange.Store, timeout), found.Value);
        content.Position = from;
        var buffer = new byte[SendBytes];
        PipeWriter? writer = null;
        try
        {
            while (left > 0)
            {
                var room = buffer.AsMemory(0, (int)Math.Min(SendBytes, left));
                var read = await content.ReadAsync(room, exchange.Gone).ConfigureAwait(false);
                left -= read;

                // Until the first bytes are there, a failure can still be answered with a status.
                writer ??= exchange.BeginObject(found, head, range);
                if ((await writer.WriteAsync(room[..read], exchange.Gone).ConfigureAwait(false)).IsCompleted)
                {
                    return;
                }
            }
        }
        catch (ObjectException failure) when (writer is null && failure.Reply is null or { MaySendAgain: true })
        {
            await exchange.ProblemAsync(ReplyProblems.Of(new Unavailable(failure.Message))).ConfigureAwait(false);
        }
        catch (ObjectException failure) when (writer is null && IsDenial(failure.Reply))
        {
            await exchange.ProblemAsync(ProblemOf(failure)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ObjectException or OperationCanceledException)
        {
            // Its beginning is sent: nobody may take that for the whole.
            exchange.Abort();
        }
    }

    /// <summary>A <c>PUT</c> whose body is too large for a value, or goes on with one that broke off.</summary>
    /// <param name="begun">What was read of the body.</param>
    public static async Task TakeAsync(Exchange exchange, Key key, ReadOnlyMemory<byte> begun, ObjectPut with)
    {
        if (LockTokenHeader.Read(exchange.LockToken, out var holding) is { } refused)
        {
            await exchange.ProblemAsync(ReplyProblems.Of(refused) with { Close = true }).ConfigureAwait(false);
            return;
        }

        await exchange.Memory.ReserveUploadAsync(begun.Length).ConfigureAwait(false);
        try
        {
            Stream body = new BegunStream(begun, exchange.RequestBody.AsStream());
            await using var content = DigestHeader.Read(exchange.ContentDigest) is { } sha256
                ? new CheckedStream(body, sha256)
                : body;
            var reply = await exchange.Store.PutObjectAsync(key, content, with with { Sha256 = DigestHeader.Read(exchange.ReprDigest), Holding = holding }, exchange.Gone).ConfigureAwait(false);
            if (reply is Done done)
            {
                exchange.NoContent(done.Revision);
            }
            else
            {
                await exchange.ProblemAsync(ReplyProblems.Of(reply, with.Upload is not null)).ConfigureAwait(false);
            }
        }
        catch (ObjectException failure)
        {
            await exchange.ProblemAsync(ProblemOf(failure) with { Close = true }).ConfigureAwait(false);
        }
    }

    /// <summary><c>POST ?op=offset</c>: where an upload that broke off goes on.</summary>
    public static async Task TellOffsetAsync(Exchange exchange, Key key, string upload, TimeSpan? timeout)
    {
        try
        {
            var requests = new ObjectRequests(exchange.Store, timeout);
            var offset = await KvStoreObjects.FindOffsetAsync(requests, key, upload, exchange.Gone).ConfigureAwait(false);
            await exchange.ContentAsync(Encoding.ASCII.GetBytes(offset.ToString(CultureInfo.InvariantCulture)), "text/plain").ConfigureAwait(false);
        }
        catch (ObjectException failure)
        {
            await exchange.ProblemAsync(ProblemOf(failure)).ConfigureAwait(false);
        }
    }

    private static bool IsDenial(KvReply? reply) =>
        reply is Rejected { Reason: RejectReason.Unauthenticated or RejectReason.Forbidden };

    private static Problem ProblemOf(ObjectException failure) => failure.Reply switch
    {
        { } reply when IsDenial(reply) => ReplyProblems.Of(reply),
        Rejected { Reason: RejectReason.FeatureLevel } or ReadOnly => ReplyProblems.Of(failure.Reply),
        OutcomeUnknown or { MaySendAgain: true } => new Problem(
            ProblemTypes.UploadBroken, failure.Message)
        { RetryAfter = TimeSpan.FromSeconds(1) },
        _ => RequestProblems.UploadRefused(failure.Message),
    };
}

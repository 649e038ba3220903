using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>Turns the exit code and the output of skv back into a reply, as a script would read them.</summary>
internal static partial class CommandLineReplies
{
    /// <summary>The titles of problem documents, which skv prints.</summary>
    private static readonly (string Title, RejectReason Reason)[] Refusals =
    [
        ("The lock was lost", RejectReason.LockLost),
        ("The value is not a number", RejectReason.NotANumber),
        ("The sum does not fit in 64 bits", RejectReason.NumberRange),
        ("Not supported for large values", RejectReason.IsObject),
        ("The keys are in different shards", RejectReason.SeveralShards),
    ];

    /// <returns>Null: this is no reply to the request.</returns>
    public static KvReply? Read(KvRequest request, ExitCode code, byte[] output, string error) => (code, request) switch
    {
        _ when error.Contains("Exception", StringComparison.Ordinal) => null,
        (_, Batch or Transaction) when output.Length > 0 => ReadList(request, code, output),
        (ExitCode.Ok, Get) => ReadFound(output),
        (ExitCode.Ok, PutHash or GetAndDelete) => new Replaced(default, output),
        (ExitCode.Ok, Increment) => new Counted(default, Number(Encoding.ASCII.GetString(output))),
        (ExitCode.Ok, DeleteRange) => new RangeDeleted(Number(Encoding.ASCII.GetString(output))),
        (ExitCode.Ok, _) => new Done(new Revision(Number(Encoding.ASCII.GetString(output)))),
        (ExitCode.Failed, _) when error.Contains("absent", StringComparison.Ordinal) => new NotFound(),
        (ExitCode.ConditionFailed, _) => new ConditionFailed(AtRevision().Match(error) is { Success: true } at
            ? new(new Revision(Number(at.Groups[1].Value)), null)
            : null),
        (ExitCode.Refused, _) => ReadRefusal(request, error),
        (ExitCode.Unavailable, _) => new Unavailable(error.Trim()),
        (ExitCode.OutcomeUnknown, _) => new OutcomeUnknown(error.Trim()),
        _ => null,
    };

    /// <summary>skv prints the JSON that HTTP answers with. The exit code must agree with it.</summary>
    private static KvReply? ReadList(KvRequest request, ExitCode code, byte[] output)
    {
        var reply = KvExchange.Read(request, new NodeAnswer.Answered(200, output)).Reply;
        var isSuccess = reply is TransactionDone { Conflict: null }
            || (reply is BatchDone batch && batch.Replies.All(one => one is Done or Found or Replaced or Counted));
        return reply is TransactionDone or BatchDone && isSuccess == (code == ExitCode.Ok) ? reply : null;
    }

    private static Found ReadFound(byte[] output)
    {
        var lines = Encoding.Latin1.GetString(output).Split('\n', 3);
        return new Found(Encoding.Latin1.GetBytes(lines[2]), new Revision(Number(lines[0])))
        {
            ExpiresIn = lines[1] == "never" ? null : TimeSpan.FromMilliseconds(Number(lines[1][..^"ms".Length])),
        };
    }

    private static KvReply? ReadRefusal(KvRequest request, string error)
    {
        var (title, reason) = Array.Find(Refusals, refusal => error.Contains(refusal.Title, StringComparison.Ordinal));
        if (title is null)
        {
            return null;
        }

        var why = new Rejected(reason, error.Trim());
        var named = Regex.Match(error, $@"^skv: (\S+): {title}", RegexOptions.Multiline);
        return request is Transaction && named.Success
            ? new TransactionRefused(Key.FromText(named.Groups[1].Value), why)
            : why;
    }

    private static long Number(string text) => long.Parse(text, NumberStyles.Integer, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"at revision (\d+)")]
    private static partial Regex AtRevision();
}

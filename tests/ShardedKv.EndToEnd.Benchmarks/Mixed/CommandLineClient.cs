using System.Buffers.Text;
using System.Diagnostics;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Clients;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>Sends each request by running skv.</summary>
internal sealed class CommandLineClient(IReadOnlyList<Uri> nodes) : IWorkloadClient
{
    /// <summary>A new process needs this long for its first request, so a shorter timeout would never reach a node.
    /// </summary>
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(400);

    private static readonly TimeSpan ExitMax = TimeSpan.FromMinutes(2);

    /// <summary>Whether skv has a command for the request whose output tells the whole reply.</summary>
    public static bool Takes(KvRequest request) => CommandOf(request) is not null;

    /// <exception cref="InvalidOperationException">skv crashed, hung, or printed something that is no
    /// reply.</exception>
    public async Task<KvReply> SendAsync(KvRequest request, TimeSpan deadline)
    {
        var (command, input) = CommandOf(request)!.Value;
        string[] arguments =
        [
            command[0],
            "--address", string.Join(',', nodes.Select(node => node.Authority)),
            "--timeout", TextOf(deadline > TimeoutMin ? deadline : TimeoutMin),
            .. Option("--holding", request.Holding?.ToString()),
            .. Option("--idempotency-key", (request as KvWrite)?.Id?.ToString()),
            .. command[1..],
        ];
        var (code, output, error) = await RunAsync(arguments, input);
        return CommandLineReplies.Read(request, (ExitCode)code, output, error)
            ?? throw new InvalidOperationException(
                $"skv {string.Join(' ', arguments)} ended with exit code {code}.\n{error}");
    }

    private static (string[] Command, ReadOnlyMemory<byte> Input)? CommandOf(KvRequest request)
    {
        var key = request.Key.ToString();
        return request switch
        {
            Get get => (["get", key, "--with-revision", "--with-expiry", .. TierOf(get.Tier)], default),
            Put put => (["put", key, .. ExpiryOf(put.ExpiresAfter)], put.Value),
            CompareAndSet set when ConditionOf(set.Condition) is { } condition =>
                (["cas", key, .. condition, .. ExpiryOf(set.ExpiresAfter)], set.Value),
            Delete => (["delete", key], default),
            Overwrite write => (["overwrite", key], write.Value),
            GetAndDelete => (["get-and-delete", key], default),

            // skv tells the count of a range delete that lost its lock only in a sentence for people.
            DeleteRange { Holding: null, Range: { From: { } from, To: { } to } } =>
                (["delete", "--key64", $"--from={Base64Of(from)}", $"--to={Base64Of(to)}"], default),
            Append append => (["append", key], append.Value),
            PutHash hash => (["puthash", key], hash.Value),
            Increment increment => (["increment", "--", key, FormattableString.Invariant($"{increment.By}")], default),
            Expire expire => (["expire", key, expire.After is { } after ? TextOf(after) : "never"], default),
            Batch => (["batch"], KvExchange.Of(request).Body),
            Transaction => (["transaction"], KvExchange.Of(request).Body),
            _ => null,
        };
    }

    private static string[]? ConditionOf(Condition condition) => condition switch
    {
        IfAbsent => ["--if-absent"],
        IfRevision at => ["--if-revision", FormattableString.Invariant($"{at.Revision.Value}")],
        IfValue { Value.IsEmpty: true } => ["--if-value", ""],
        IfValue expected => ["--if-value64", Base64Url.EncodeToString(expected.Value.Span)],
        _ => null,
    };

    private static string[] TierOf(ReadTier tier) => tier switch
    {
        ReadTier.LeaseTier => ["--read", "lease"],
        ReadTier.EventualTier => ["--read", "eventual"],
        ReadTier.BoundedTier bounded => ["--read", "bounded", "--max-staleness", TextOf(bounded.StalenessMax)],
        ReadTier.SessionTier { Token: var token } =>
            ["--read", "session", .. Option("--token", token.IsEmpty ? null : token.ToText())],
        _ => [],
    };

    private static string[] ExpiryOf(TimeSpan? after) =>
        Option("--expires-after", after is { } time ? TextOf(time) : null);

    private static string[] Option(string name, string? value) => value is null ? [] : [name, value];

    private static string Base64Of(Key key) => Base64Url.EncodeToString(key.Span);

    private static string TextOf(TimeSpan time) => FormattableString.Invariant($"{(long)time.TotalMilliseconds}ms");

    private static async Task<(int Code, byte[] Output, string Error)> RunAsync(
        string[] arguments, ReadOnlyMemory<byte> input)
    {
        using var process = SkvProcess.Create(arguments);
        process.StartInfo.RedirectStandardInput = true;
        process.Start();
        using var output = new MemoryStream();
        var (reading, error) =
            (process.StandardOutput.BaseStream.CopyToAsync(output), process.StandardError.ReadToEndAsync());
        try
        {
            await Task.WhenAll(
                WriteAsync(process, input), reading, error, process.WaitForExitAsync()).WaitAsync(ExitMax);
        }
        catch (TimeoutException)
        {
            process.Kill();
            throw new InvalidOperationException($"skv {string.Join(' ', arguments)} did not end within {ExitMax}.");
        }

        return (process.ExitCode, output.ToArray(), await error);
    }

    private static async Task WriteAsync(Process process, ReadOnlyMemory<byte> input)
    {
        try
        {
            await using var stream = process.StandardInput.BaseStream;
            await stream.WriteAsync(input);
        }
        catch (IOException)
        {
            // skv ended before it had read the whole value. Its exit code says why.
        }
    }
}

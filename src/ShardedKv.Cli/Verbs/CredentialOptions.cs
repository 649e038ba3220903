using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Client.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary>What a verb needs for nodes behind a login or https: extra headers, and the authorities to trust.</summary>
internal sealed class CredentialOptions
{
    private const string HeadersVariable = "SKV_HEADERS";
    private const string AuthorityVariable = "SKV_CACERT";

    private readonly Option<string[]> _header = new("--header")
    {
        Description = "Add a header to every request, such as 'Authorization: Bearer ...'. May be repeated. Can also "
            + $"be set in {HeadersVariable}, one header per line, which keeps secrets out of the process list.",
        HelpName = "name: value",
    };

    private readonly Option<string?> _authority = new("--cacert")
    {
        Description = "For https, trust the root certificates in this PEM file instead of the system's. "
            + $"Can also be set in {AuthorityVariable}.",
        HelpName = "file",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_header);
        command.Options.Add(_authority);
    }

    /// <exception cref="UsageException">One is no header. The message never has its value.</exception>
    public IReadOnlyDictionary<string, string> Headers(ParseResult arguments)
    {
        var (source, lines) = arguments.GetValue(_header) is { Length: > 0 } given
            ? (_header.Name, given)
            : (HeadersVariable, (Environment.GetEnvironmentVariable(HeadersVariable) ?? "")
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var line in lines)
        {
            if (line.Split(':', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
            {
                throw new UsageException(
                    $"{source} takes a name, a colon and a value, such as 'Authorization: Bearer ...'.");
            }

            if (ExtraHeaders.Fault(name, value) is { } fault)
            {
                throw new UsageException($"{source}: {fault}");
            }

            var separator = name.Equals("Cookie", StringComparison.OrdinalIgnoreCase) ? "; " : ", ";
            headers[name] = headers.TryGetValue(name, out var earlier) ? earlier + separator + value : value;
        }

        return headers;
    }

    /// <returns>Null: the system's authorities are trusted.</returns>
    /// <exception cref="UsageException">The file cannot be read, or has no certificate.</exception>
    public X509ChainPolicy? Trust(ParseResult arguments)
    {
        var (source, path) = arguments.GetValue(_authority) is { } given
            ? (_authority.Name, given)
            : (AuthorityVariable, Environment.GetEnvironmentVariable(AuthorityVariable));
        if (path is null || (path.Length == 0 && source == AuthorityVariable))
        {
            return null;
        }

        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        try
        {
            trust.CustomTrustStore.ImportFromPemFile(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException)
        {
            throw new UsageException($"{source}: '{path}' cannot be read: {failure.Message}");
        }

        return trust.CustomTrustStore.Count > 0
            ? trust
            : throw new UsageException($"{source}: '{path}' has no certificate in PEM form.");
    }
}

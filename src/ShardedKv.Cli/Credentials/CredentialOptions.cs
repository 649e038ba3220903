using System.CommandLine;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;

namespace ShardedKv.Cli.Credentials;

/// <summary>What a verb needs for nodes behind a login or https: a token, certificates and extra headers.</summary>
internal sealed class CredentialOptions
{
    private const string HeadersVariable = "SKV_HEADERS";
    private const string AuthorityVariable = "SKV_CACERT";
    private const string TokenVariable = "SKV_TOKEN";
    private const string TokenFileVariable = "SKV_TOKEN_FILE";
    private const string CertificateVariable = "SKV_CERT";
    private const string KeyVariable = "SKV_CERT_KEY";

    private readonly Option<string?> _tokenFile = new("--token-file")
    {
        Description = "Use the API token or JWT in this file instead of a saved login. "
            + $"Can also be set in {TokenFileVariable}; {TokenVariable} takes the token itself.",
        HelpName = "path",
    };

    private readonly Option<string?> _certificate = new("--cert")
    {
        Description = $"Present the client certificate in this PEM file. Can also be set in {CertificateVariable}.",
        HelpName = "path",
    };

    /// <summary>It is not --key, because that is the idempotency key of the verbs that change the cluster.</summary>
    private readonly Option<string?> _key = new("--cert-key")
    {
        Description = $"The PEM file with the private key of --cert. Can also be set in {KeyVariable}.",
        HelpName = "path",
    };

    private readonly Option<string[]> _header = new("--header")
    {
        Description = "Add a header to every request, such as 'Authorization: Bearer ...'. May be repeated. Can also "
            + $"be set in {HeadersVariable}, one header per line, which keeps secrets out of the process list. "
            + "Headers go only to your addresses and to those that the cluster announces. If all of yours use "
            + "https, skv ignores announced http addresses.",
        HelpName = "name: value",
    };

    private readonly Option<string?> _authority = new("--cacert")
    {
        Description = "For https, trust the root certificates in this PEM file instead of the system's. "
            + $"Can also be set in {AuthorityVariable}.",
        HelpName = "path",
    };

    /// <summary>The environment variable that supplies a token, or null if none does.</summary>
    public static string? TokenVariableInUse =>
        Array.Find([TokenVariable, TokenFileVariable], variable => FromEnvironment(variable) is not null);

    /// <summary>The token replaces an Authorization header.</summary>
    public static KvClientOptions WithToken(KvClientOptions options, string token)
    {
        var headers = options.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase);
        headers.Remove("Authorization");
        return options with { Headers = headers, Credentials = KvCredentials.FromToken(token) };
    }

    public void AddTo(Command command) =>
        Array.ForEach<Option>([_tokenFile, _authority, _certificate, _key, _header], command.Options.Add);

    /// <summary>Adds the token and the certificates from the options, the environment or a saved login.</summary>
    /// <exception cref="UsageException">One of them cannot be used.</exception>
    public KvClientOptions Apply(ParseResult arguments, KvClientOptions plain)
    {
        var (options, advice) = Choose(arguments, plain);
        return options with { AccessAdvice = status => status == 401 ? advice : "'skv whoami' shows your rights." };
    }

    /// <summary>The certificates to use with credentials other than the saved token.</summary>
    /// <remarks>A cluster must not make its authority trusted for another one by announcing its address.</remarks>
    public TlsFiles Files(ParseResult arguments, IReadOnlyList<Uri> addresses)
    {
        var saved = LoginFile.OfUser().Find(addresses);
        if (saved is null || !addresses.Any(saved.WasGiven))
        {
            return GivenFiles(arguments);
        }

        // After a logout, the saved client certificate would still identify a user.
        return GivenFiles(arguments).Or(saved.Token is null ? new TlsFiles(saved.Tls.Authority) : saved.Tls);
    }

    /// <returns>Null without --token-file.</returns>
    public string? TokenOfOption(ParseResult arguments) =>
        arguments.GetValue(_tokenFile) is { } path ? TokenOfFile(_tokenFile.Name, path) : null;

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

    /// <returns>The options with the credentials added, and what to do if a node rejects them.</returns>
    private (KvClientOptions Options, string Advice) Choose(ParseResult arguments, KvClientOptions plain)
    {
        var (given, saved) = (GivenFiles(arguments), LoginFile.OfUser().Find(plain.Nodes));
        if (TokenOfOption(arguments) is { } token)
        {
            return (WithToken(WithFiles(), token), $"Check the token in {_tokenFile.Name}.");
        }

        if (plain.HasAuthorizationHeader)
        {
            return (WithFiles(), "Check the Authorization header.");
        }

        if (TokenVariableInUse is { } variable)
        {
            token = variable == TokenVariable
                ? SecretInput.Token(variable, FromEnvironment(variable)!)
                : TokenOfFile(variable, PathOptions.FromEnvironment(variable)!);
            return (WithToken(WithFiles(), token), $"Check the token in {variable}, or unset it to use 'skv login'.");
        }

        if (saved?.Token is not null && (given.Certificate is null || given.Certificate == saved.Tls.Certificate))
        {
            // A script whose token is missing must not go on with the rights of the person who runs it.
            if (Array.Find([TokenVariable, TokenFileVariable], IsSetButEmpty) is { } empty)
            {
                throw new UsageException($"{empty} is set but empty. Unset it to use your saved login.");
            }

            token = SecretInput.Token("The saved login", saved.Token);
            var state = saved.Expires <= DateTimeOffset.UtcNow ? "has expired" : "is no longer valid";
            return (WithToken(given.Or(saved.Tls).AddTo(plain), token), $"Your login {state}. Run 'skv login' again.");
        }

        return (WithFiles(), given.Certificate is null
            ? $"Run 'skv login' with the same --address, or set {TokenVariable}."
            : "Check that the certificate's common name is a user who was added with --certificate.");

        KvClientOptions WithFiles() => Files(arguments, plain.Nodes).AddTo(plain);
    }

    private TlsFiles GivenFiles(ParseResult arguments)
    {
        // The key in the environment belongs to the certificate in the environment.
        var key = PathOf(_key, arguments.GetValue(_certificate) is null ? KeyVariable : null);
        var files = new TlsFiles(PathOf(_authority, AuthorityVariable), PathOf(_certificate, CertificateVariable), key);
        return files is { Certificate: null, Key: not null }
            ? throw new UsageException($"A private key needs its certificate. Give --cert or {CertificateVariable}.")
            : files;

        string? PathOf(Option<string?> option, string? variable) =>
            (arguments.GetValue(option) ?? PathOptions.FromEnvironment(variable)) switch
            {
                null => null,
                "" => throw new UsageException($"{option.Name} takes the path of a file."),
                var path => Path.GetFullPath(path),
            };
    }

    private static string TokenOfFile(string source, string path) =>
        SecretInput.Token($"The file of {source}", SecretInput.FromFile($"The file of {source}", path));

    private static bool IsSetButEmpty(string variable) => Environment.GetEnvironmentVariable(variable) is "";

    private static string? FromEnvironment(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? text : null;
}

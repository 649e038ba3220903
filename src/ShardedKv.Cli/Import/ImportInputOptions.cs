using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>The part of <c>skv import</c>'s command line that says what to read.</summary>
internal sealed class ImportInputOptions
{
    private readonly Argument<string?> _path = new("file")
    {
        Description = "The file to import, or - for standard input.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "Another way to name the file.",
        HelpName = "path",
    };

    private readonly Option<string?> _format = new("--format")
    {
        Description = "The format of the file: csv, json, jsonl, etcd or consul. By default its content decides. "
            + "CSV can be separated by commas, semicolons, tabs or |, or as a first line such as sep=: says. Spaces "
            + "around a cell are data, unless the header has them too. etcd's leases, and Consul's flags, sessions, "
            + "namespaces and partitions, are left out. An etcd dump without any value is refused unless you give "
            + "--format etcd.",
        HelpName = "format",
    };

    private readonly Option<string?> _encoding = new("--encoding")
    {
        Description = "The encoding of a file that is not UTF-8 and has no byte order mark, such as windows-1252.",
        HelpName = "name",
    };

    private readonly Option<string?> _columns = new("--columns")
    {
        Description = "The columns of a CSV file that has no header row, such as key,value.",
        HelpName = "names",
    };

    private readonly Option<string?> _quoting = new("--quoting")
    {
        Description = "What quotes mean in a CSV file: standard if they enclose cells, or none if they are ordinary "
            + "characters. By default they enclose cells, and skv reports a cell that seems to contain whole rows.",
        HelpName = "standard|none",
    };

    public void AddTo(Command command)
    {
        _format.CompletionSources.Add("csv", "json", "jsonl", "etcd", "consul");
        _quoting.CompletionSources.Add("standard", "none");
        command.Arguments.Add(_path);
        Array.ForEach([_file, _format, _encoding, _columns, _quoting], command.Options.Add);
    }

    /// <returns>The file is null if the input can be read only once.</returns>
    /// <exception cref="UsageException">An option is invalid.</exception>
    public (ImportInput Input, FileInfo? File) Read(ParseResult arguments)
    {
        var path = (arguments.GetValue(_path), arguments.GetValue(_file)) switch
        {
            (not null, not null) => throw new UsageException("Name the file as an argument or with --file, not both."),
            (null, null) when !Console.IsInputRedirected => throw new UsageException(
                "Name the file to import, or - for standard input."),
            ("", _) or (_, "") => throw new UsageException("The name of the file is empty."),
            var (first, second) => InputPath.FileOf(first ?? second),
        };
        if (Directory.Exists(path))
        {
            throw new UsageException($"'{path}' is a directory. To load a backup, use 'skv restore'.");
        }

        var input = new ImportInput(path is null ? Console.OpenStandardInput : () => File.OpenRead(path))
        {
            Format = FormatOf(arguments.GetValue(_format)),
            Encoding = arguments.GetValue(_encoding) is { } name ? EncodingOf(name) : null,
            Columns = arguments.GetValue(_columns)?.Split(',', StringSplitOptions.TrimEntries),
            Quoting = QuotingOf(arguments.GetValue(_quoting)),
        };
        if (input.Columns is not null && !CsvLayout.HasKeyAndValue(input.Columns))
        {
            throw new UsageException("--columns must name a key and a value, as in --columns key,value.");
        }

        return (input, path is null ? null : RegularFile(path));
    }

    private static FileInfo? RegularFile(string path)
    {
        try
        {
            return OutputFile.RegularTarget(path) is not { } target ? null
                : File.Exists(target) ? new FileInfo(target)
                : throw new UsageException($"There is no file '{path}'.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"The input cannot be read: {failure.Message}");
        }
    }

    private static ImportFormat? FormatOf(string? name) => name?.ToLowerInvariant() switch
    {
        null => null,
        "csv" or "tsv" => ImportFormat.Csv,
        "json" or "jsonl" or "ndjson" => ImportFormat.Json,
        "etcd" => ImportFormat.Etcd,
        "consul" => ImportFormat.Consul,
        _ => throw new UsageException($"--format takes csv, json, jsonl, etcd or consul, not '{name}'."),
    };

    private static CsvQuoting QuotingOf(string? name) => name?.ToLowerInvariant() switch
    {
        null => CsvQuoting.Unknown,
        "standard" => CsvQuoting.Standard,
        "none" => CsvQuoting.None,
        _ => throw new UsageException($"--quoting takes standard or none, not '{name}'."),
    };

    private static Encoding EncodingOf(string name)
    {
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
        {
            throw new UsageException($"--encoding takes a name such as windows-1252 or shift_jis, not '{name}'.");
        }
    }
}

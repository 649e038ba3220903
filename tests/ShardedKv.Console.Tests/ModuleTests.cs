using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Node.Http;

namespace ShardedKv.Console.Tests;

/// <summary>The console's files as a node has them inside. Whether the modules are right the browser says, which loads them all.</summary>
public sealed partial class ModuleTests
{
    private const string Prefix = "console/";

    private static readonly Dictionary<string, string> _files = typeof(StatusJson).Assembly.GetManifestResourceNames()
        .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .ToDictionary(name => name[Prefix.Length..], Read);

    [Fact]
    public void The_page_leads_to_every_file_and_to_none_that_is_missing()
    {
        var (found, next) = (new HashSet<string>(), new Queue<string>(["index.html"]));
        while (next.TryDequeue(out var name))
        {
            if (found.Add(name) && _files.TryGetValue(name, out var text))
            {
                References().Matches(text).Select(match => match.Groups["file"].Value).ToList().ForEach(next.Enqueue);
            }
        }

        Assert.Equal(_files.Keys.Order(), found.Order());
    }

    /// <summary>Otherwise a browser learns of a module when it has read another that needs it.</summary>
    [Fact]
    public void The_page_names_every_module() =>
        Assert.All(_files.Keys.Where(name => name.EndsWith(".js", StringComparison.Ordinal)), name => Assert.Contains($"\"{name}\"", _files["index.html"], StringComparison.Ordinal));

    [Fact]
    public void The_page_is_quick_to_load_for_it_has_less_than_200_kilobytes() =>
        Assert.InRange(_files.Values.Sum(Encoding.UTF8.GetByteCount), 1, 200_000);

    /// <summary>The nodes forbid them to the browser.</summary>
    [Fact]
    public void No_script_and_no_style_stands_in_the_page() => Assert.DoesNotMatch(@"<script(?![^>]*\ssrc=)|<style|\sstyle=|\son\w+=", _files["index.html"]);

    [GeneratedRegex("""(?:from '\./|import '\./|src="|<link rel="(?:icon|stylesheet)" href=")(?<file>[\w.-]+)['"]""")]
    private static partial Regex References();

    private static string Read(string resource)
    {
        using var reader = new StreamReader(typeof(StatusJson).Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd();
    }
}

namespace AspireElection.AppHost.Servers;

/// <summary>A locally installed server executable.</summary>
internal sealed record ServerExecutable(string Path)
{
    /// <summary>
    /// Searches for a server executable in PATH, then in Debian's versioned PostgreSQL folders, then among the servers
    /// that <c>./run</c> unpacked.
    /// </summary>
    /// <returns>The executable, or null if it is not installed.</returns>
    public static ServerExecutable? Find(string name) =>
        InPath(name) ?? (name == "postgres" ? InDebianFolders() : null) ?? InCache(name);

    private static ServerExecutable? InPath(string name)
    {
        foreach (string folder in (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(System.IO.Path.PathSeparator))
        {
            string file = System.IO.Path.Combine(folder, name);
            if (!System.IO.Path.IsPathFullyQualified(file) || !File.Exists(file)) continue;
            // Resolve links: initdb must be next to the server, but PATH may contain a link to the server only.
            string real = new FileInfo(file).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? file;
            if (System.IO.Path.GetFileName(real) != name) real = file;
            if (name == "postgres" && !HasInitdb(real)) continue;
            return new ServerExecutable(real);
        }
        return null;
    }

    private static ServerExecutable? InDebianFolders()
    {
        var root = new DirectoryInfo("/usr/lib/postgresql");
        if (!root.Exists) return null;
        return root.EnumerateDirectories()
            .Where(folder => int.TryParse(folder.Name, out _))
            .OrderByDescending(folder => int.Parse(folder.Name, System.Globalization.CultureInfo.InvariantCulture))
            .Select(folder => System.IO.Path.Combine(folder.FullName, "bin", "postgres"))
            .Where(file => File.Exists(file) && HasInitdb(file))
            .Select(file => new ServerExecutable(file))
            .FirstOrDefault();
    }

    private static ServerExecutable? InCache(string name)
    {
        string server = name switch { "redis-server" => "redis", "etcdctl" => "etcd", _ => name };
        string tree = System.IO.Path.Combine(ServerCache.Folder, "servers", server);
        string file = System.IO.Path.Combine(tree, "bin", name);
        return File.Exists(System.IO.Path.Combine(tree, "unpacked")) && File.Exists(file)
            ? new ServerExecutable(file)
            : null;
    }

    private static bool HasInitdb(string postgres) =>
        File.Exists(System.IO.Path.Combine(System.IO.Path.GetDirectoryName(postgres)!, "initdb"));
}
